// Applies a v2 route's row: wait for a read index where needed, identify the caller, authorize.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { AccessControl } from '../auth/access-control.ts';
import type { Passwords } from '../auth/passwords.ts';
import { BasicAuth, parseBasic } from '../auth/v2/basic-auth.ts';
import type { V2AuthState } from '../auth/v2/state.ts';
import type { ReadSink } from '../contracts/member-api.ts';
import type { V2Call } from './v2-call.ts';

const insufficientCredentials = new EtcdError(GrpcCode.Unauthenticated, 'Insufficient credentials');
const needsV3Root = new EtcdError(
  GrpcCode.Unauthenticated,
  'Insufficient credentials: v3 auth is enabled, so this request needs a v3 user with the root role',
);

type V3Auth = Pick<AccessControl, 'enabled' | 'identify' | 'verifyPassword' | 'checkAdmin'>;

export interface V2PolicyNeeds {
  readonly passwords: Pick<Passwords, 'hash' | 'verify'>;
  readonly v3Auth: V3Auth | undefined;
  /** `--client-cert-auth`. */
  readonly clientCertAuth: boolean;
  readBarrier(sink: ReadSink): void;
}

/** Receives undefined if the request may proceed. A denial has the code Unauthenticated. */
export type Decision = (refusal: EtcdError | undefined) => void;

export class V2Policy {
  readonly #state: V2AuthState;
  readonly #needs: V2PolicyNeeds;
  readonly #basic: BasicAuth;

  constructor(state: V2AuthState, needs: V2PolicyNeeds) {
    this.#state = state;
    this.#needs = needs;
    this.#basic = new BasicAuth(state, needs.passwords);
  }

  authorize(call: V2Call, decide: Decision): void {
    if (call.permission === 'public') decide(undefined);
    else if (!this.#needsBarrier(call)) this.#identify(call, decide);
    else
      this.#needs.readBarrier({
        cancelled: false,
        ready: () => this.#identify(call, decide),
        failed: decide,
      });
  }

  /** Why v2 auth denies an identified call now, if it does. A watch asks again before each event. */
  check(call: V2Call): EtcdError | undefined {
    const state = this.#state;
    if (!state.enabled) return undefined;
    if (call.authError !== undefined) return insufficientCredentials;
    const username = call.identity?.username;
    const isAllowed =
      call.permission === 'key'
        ? state.mayAccess(username, call.rest, call.access, call.keyRequest?.recursive === true)
        : state.isRoot(username);
    return isAllowed ? undefined : insufficientCredentials;
  }

  /** v2 log entries name no user, so apply cannot check them: the state that decides here must be current. */
  #needsBarrier(call: V2Call): boolean {
    if (call.permission === 'key') {
      return this.#state.enabled && (call.access === 'write' || call.keyRequest?.quorum === true);
    }
    return call.permission === 'auth' || this.#state.enabled || this.#needs.v3Auth?.enabled === true;
  }

  #identify(call: V2Call, decide: Decision): void {
    const { v3Auth } = this.#needs;
    if (this.#state.enabled) this.#identifyV2User(call, decide);
    else if (call.permission !== 'key' && v3Auth?.enabled === true)
      void this.#checkV3Root(call, v3Auth).then(decide);
    else decide(undefined);
  }

  #identifyV2User(call: V2Call, decide: Decision): void {
    const authorization = call.header('authorization');
    const identified = (username: string | undefined): void => {
      const proof = authorization === undefined ? 'certificate' : 'password';
      if (username !== undefined) call.identity = { username, authRevision: 0, proof };
      else if (authorization !== undefined) call.authError = errors.authFailed;
      decide(this.check(call));
    };
    if (authorization === undefined) {
      // A certificate that names no user belongs to a guest.
      const name = this.#commonName(call);
      identified(name === undefined ? undefined : this.#state.user(name)?.user);
      return;
    }
    const found = this.#basic.identify(authorization);
    if (!(found instanceof Promise)) identified(found);
    // If v2 auth was disabled while bcrypt ran, v3 auth may guard the route now.
    else
      void found.then(
        (name) => (this.#state.enabled ? identified(name) : this.#identify(call, decide)),
        decide,
      );
  }

  async #checkV3Root(call: V2Call, auth: V3Auth): Promise<EtcdError | undefined> {
    const authorization = call.header('authorization');
    const basic = parseBasic(authorization ?? '');
    const who = await (basic === undefined
      ? auth.identify(authorization, this.#commonName(call))
      : auth.verifyPassword(basic.name, basic.password));
    if (who instanceof EtcdError) return who.code === GrpcCode.ResourceExhausted ? who : needsV3Root;
    call.identity = who;
    return auth.checkAdmin(who) === undefined ? undefined : needsV3Root;
  }

  #commonName(call: V2Call): string | undefined {
    return this.#needs.clientCertAuth ? call.peer.tlsCommonName : undefined;
  }
}
