// While only v2 auth is enabled, it also protects the v3 calls that lead to its data: a new member receives the v2 store, and
// whoever controls the v3 users can enable v3 auth and then add one.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import type { UnaryCall } from '@quorate/wire';
import { BasicAuth, parseBasic } from '../../../state/auth/v2/basic-auth.ts';
import { V2AuthState } from '../../../state/auth/v2/state.ts';
import type { Caller, Login } from '../../dispatch/caller.ts';
import type { Handler } from '../../dispatch/pending-call.ts';
import { failWithThrown } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';

const needsV2Root = new EtcdError(
  GrpcCode.PermissionDenied,
  'etcdserver: permission denied: v2 auth is enabled, so this request needs the name and password of a v2 user with the root role',
);

type Context = Pick<V3Context<'v2' | 'readBarrier'>, 'member' | 'auth' | 'options' | 'queues'>;

export class V2Root {
  readonly #context: Context;
  readonly #state: V2AuthState;
  readonly #basic: BasicAuth;

  constructor(context: Context) {
    this.#context = context;
    this.#state = new V2AuthState(context.member.v2);
    this.#basic = new BasicAuth(this.#state, context.auth.passwords);
  }

  get #isRequired(): boolean {
    return this.#state.enabled && !this.#context.auth.enabled;
  }

  /**
   * Lets any v3 client log in as a v2 root. The token is the user's Basic credentials, which every member can verify.
   * @returns undefined if no such login is needed, or it has failed
   */
  logIn(name: string, password: string, caller: Caller): Promise<string | undefined> | undefined {
    if (!this.#isRequired) return undefined;
    const token = `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`;
    return this.#identify(token, caller).then((user) => (this.#state.isRoot(user) ? token : undefined));
  }

  /** Runs the handler only for a v2 root, while one is required. */
  guard<Request>(handle: Handler<UnaryCall, Request>): Handler<UnaryCall, Request> {
    return (call, request, caller, bytes) => {
      if (!this.#isRequired) return handle(call, request, caller, bytes);
      return this.#authorize(call, caller).then(
        () => handle(call, request, caller, bytes),
        (thrown) => failWithThrown(call, thrown),
      );
    };
  }

  /** @throws EtcdError (rejects) */
  async #authorize(call: UnaryCall, caller: Caller): Promise<void> {
    const { member, options, auth } = this.#context;
    caller.isAuthorized = false;
    // Apply does not check v2 users, so they must be current here.
    await new Promise<void>((ready, failed) => member.readBarrier({ cancelled: false, ready, failed }));
    const token = call.header('token') ?? call.header('authorization');
    const commonName = options.clientCertAuth ? caller.peer.tlsCommonName : undefined;
    const user = token === undefined ? commonName : await this.#identify(token, caller);
    // The call has not passed v3 auth if that was enabled meanwhile. This error makes its client log in and retry.
    if (auth.enabled) throw errors.invalidAuthToken;
    if (this.#isRequired && (user === undefined || !this.#state.isRoot(user))) throw needsV2Root;
    caller.isAuthorized = true;
  }

  async #identify(token: string, caller: Caller): Promise<string | undefined> {
    const login: Login = { name: parseBasic(token)?.name ?? '', api: 'v2', isVerified: false };
    caller.login = login;
    const user = await this.#basic.identify(token, (name) =>
      this.#context.queues.logins.turnOf(caller, name),
    );
    login.isVerified = user !== undefined;
    return user;
  }
}
