// Applies a v2 route's row: wait for a read index where needed, identify the caller, authorize.
import { EtcdError, errors, GrpcCode, refusedBy } from '@quorate/base';
import type { ReadSink } from '../../contracts/member-api.ts';
import type { FairQueues } from '../../member/admission/queues.ts';
import { WaitingRoom } from '../../member/admission/waiting-room.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import type { Passwords } from '../../state/auth/passwords.ts';
import { BasicAuth, parseBasic } from '../../state/auth/v2/basic-auth.ts';
import type { V2AuthState } from '../../state/auth/v2/state.ts';
import type { Login } from './caller.ts';
import type { V2Call } from './v2-call.ts';

const insufficientCredentials = new EtcdError(GrpcCode.Unauthenticated, 'Insufficient credentials');
const needsV3Root = new EtcdError(
  GrpcCode.Unauthenticated,
  'Insufficient credentials: v3 auth is enabled, so this request needs a v3 user with the root role',
);
const keysNeedV3Root = new EtcdError(
  GrpcCode.Unauthenticated,
  `${needsV3Root.message}; for other v2 clients, enable v2 auth, or start the members with --enable-v2=true`,
);

const tooManyWaiting = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: too many requests are waiting for authorization; retry later',
);
/** Failures of a password check that say nothing about the credentials. */
const MEMBER_FAULTS: readonly number[] = [
  GrpcCode.ResourceExhausted,
  GrpcCode.Internal,
  GrpcCode.Unavailable,
];

type V3Auth = Pick<AccessControl, 'enabled' | 'identify' | 'verifyPassword' | 'checkAdmin'>;

export interface V2PolicyNeeds {
  readonly passwords: Pick<Passwords, 'hash' | 'verify'>;
  readonly v3Auth: V3Auth | undefined;
  /** `--client-cert-auth`. */
  readonly clientCertAuth: boolean;
  /** Whether v3 auth leaves the keys open. */
  readonly hasOpenKeys?: boolean | undefined;
  /** Without them, requests are served in the order of their arrival. */
  readonly queues?: FairQueues | undefined;
  readBarrier(sink: ReadSink): void;
}

/** Receives undefined if the request may proceed. A denial has the code Unauthenticated. */
export type Decision = (refusal: EtcdError | undefined) => void;

export class V2Policy {
  readonly #state: V2AuthState;
  readonly #needs: V2PolicyNeeds;
  readonly #basic: BasicAuth;
  readonly #waitingRoom = new WaitingRoom(Number.POSITIVE_INFINITY);

  constructor(state: V2AuthState, needs: V2PolicyNeeds) {
    this.#state = state;
    this.#needs = needs;
    this.#basic = new BasicAuth(state, needs.passwords);
  }

  authorize(call: V2Call, decide: Decision): void {
    if (call.permission === 'public') decide(undefined);
    else if (!this.#needsBarrier(call)) this.#identify(call, decide);
    else {
      const resume = this.#wait(call, decide);
      if (resume === undefined) return;
      this.#needs.readBarrier({
        cancelled: false,
        ready: () => this.#identify(call, resume),
        failed: resume,
      });
    }
  }

  /** Why auth denies an identified call now, if it does. A watch asks again before each event. */
  check(call: V2Call): EtcdError | undefined {
    const state = this.#state;
    if (!state.enabled) {
      const denial = this.#guardingV3Auth(call)?.checkAdmin(call.hasV3Identity ? call.identity : undefined);
      return denial && withoutV3Root(call);
    }
    if (call.authError !== undefined || call.hasV3Identity) return insufficientCredentials;
    const username = call.identity?.username;
    if (call.passwordHash !== undefined && call.passwordHash !== state.user(username ?? '')?.password)
      return insufficientCredentials;
    const isAllowed =
      call.permission === 'key'
        ? state.mayAccess(username, call.rest, call.access, call.keyRequest?.recursive === true)
        : state.isRoot(username) || readsOwnUser(call, username);
    return isAllowed ? undefined : insufficientCredentials;
  }

  /**
   * Whether to wait for a read index first. v2 log entries name no user, so apply cannot check permissions, and the auth state
   * that decides here must be current.
   */
  #needsBarrier(call: V2Call): boolean {
    if (call.permission === 'key') {
      const isGuarded = this.#state.enabled || this.#guardingV3Auth(call) !== undefined;
      return isGuarded && (call.access === 'write' || call.keyRequest?.quorum === true);
    }
    return call.permission === 'auth' || this.#state.enabled || this.#needs.v3Auth?.enabled === true;
  }

  /** Counts a request until the returned function has the decision. Refuses it and returns undefined if there is no room. */
  #wait(call: V2Call, decide: Decision): Decision | undefined {
    if (call.isWaiting) return decide;
    // The request's text is on the heap twice: as received, and decoded.
    const bytes =
      2 * (call.bodyBytes + (call.request.url?.length ?? 0) + (call.header('authorization')?.length ?? 0));
    if (!this.#waitingRoom.hasRoomFor(bytes)) {
      decide(refusedBy('waiting-requests', tooManyWaiting));
      return undefined;
    }
    call.isWaiting = true;
    // As in etcd, a v2 request has no deadline and outlives its connection.
    const uncancellable = { cancelled: false, onCancel: undefined };
    const place = this.#waitingRoom.hold(
      { call: uncancellable, ready: () => decide(undefined), failed: decide },
      bytes,
    );
    return (refusal) => (refusal === undefined ? place?.ready() : place?.failed(refusal));
  }

  /** v3 auth, if it protects the call while v2 auth is disabled. */
  #guardingV3Auth(call: V2Call): V3Auth | undefined {
    const { v3Auth, hasOpenKeys } = this.#needs;
    return v3Auth?.enabled === true && !(call.permission === 'key' && hasOpenKeys === true)
      ? v3Auth
      : undefined;
  }

  #identify(call: V2Call, decide: Decision): void {
    const v3Auth = this.#guardingV3Auth(call);
    if (this.#state.enabled) this.#identifyV2User(call, decide);
    else if (v3Auth === undefined) conclude(call, undefined, decide);
    else {
      const resume = this.#wait(call, decide);
      if (resume !== undefined)
        void this.#checkV3Root(call, v3Auth).then((refusal) => conclude(call, refusal, resume));
    }
  }

  #identifyV2User(call: V2Call, decide: Decision): void {
    const authorization = call.header('authorization');
    if (authorization === undefined) {
      // A certificate that names no user belongs to a guest.
      const name = this.#commonName(call);
      const username = name === undefined ? undefined : this.#state.user(name)?.user;
      if (username !== undefined) call.identity = { username, authRevision: 0, proof: 'certificate' };
      conclude(call, this.check(call), decide);
      return;
    }
    const { queues } = this.#needs;
    const found = this.#basic.identify(authorization, queues && ((name) => queues.logins.turnOf(call, name)));
    if (found instanceof Promise) this.#awaitPassword(call, found, decide);
    else this.#concludePassword(call, found, decide);
  }

  #awaitPassword(call: V2Call, verdict: Promise<string | undefined>, decide: Decision): void {
    const login: Login = {
      name: parseBasic(call.header('authorization') ?? '')?.name ?? '',
      api: 'v2',
      isVerified: false,
    };
    call.login = login;
    const resume = this.#wait(call, decide);
    if (resume === undefined) {
      verdict.catch(() => {});
      return;
    }
    void verdict.then((name) => {
      login.isVerified = name !== undefined;
      // If v2 auth was disabled while bcrypt ran, v3 auth may guard the route now.
      if (this.#state.enabled) this.#concludePassword(call, name, resume);
      else this.#identify(call, resume);
    }, resume);
  }

  #concludePassword(call: V2Call, username: string | undefined, decide: Decision): void {
    if (username === undefined) call.authError = errors.authFailed;
    else {
      call.identity = { username, authRevision: 0, proof: 'password' };
      call.passwordHash = this.#state.user(username)?.password;
    }
    conclude(call, this.check(call), decide);
  }

  async #checkV3Root(call: V2Call, auth: V3Auth): Promise<EtcdError | undefined> {
    const authorization = call.header('authorization');
    const basic = parseBasic(authorization ?? '');
    const login: Login | undefined = basic && { name: basic.name, api: 'v3', isVerified: false };
    call.login = login;
    const who = await (basic === undefined
      ? auth.identify(authorization, this.#commonName(call))
      : auth.verifyPassword(basic.name, basic.password, {
          cancelled: false,
          inTurn: this.#needs.queues?.logins.turnOf(call, basic.name),
        }));
    if (who instanceof EtcdError) return MEMBER_FAULTS.includes(who.code) ? who : withoutV3Root(call);
    if (login !== undefined) login.isVerified = true;
    call.identity = who;
    call.hasV3Identity = true;
    return this.check(call);
  }

  #commonName(call: V2Call): string | undefined {
    return this.#needs.clientCertAuth ? call.peer.tlsCommonName : undefined;
  }
}

/** As in the v3 API, users may read their own record. The v2 API has no other way to check a password. */
function readsOwnUser({ route, access, rest }: V2Call, username: string | undefined): boolean {
  return username !== undefined && route.service === 'users' && access === 'read' && rest === `/${username}`;
}

function withoutV3Root({ permission }: V2Call): EtcdError {
  return permission === 'key' ? keysNeedV3Root : needsV3Root;
}

function conclude(call: V2Call, refusal: EtcdError | undefined, decide: Decision): void {
  call.isAuthorized = refusal === undefined;
  decide(refusal);
}
