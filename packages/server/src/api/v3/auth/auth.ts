// The Auth service. Changes go through the log; queries are served from local state after the dispatcher's read index.
import { emptyBytes } from '@quorate/base';
import {
  AuthenticateResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  type MessageType,
  type Permission,
  PermissionType,
} from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { AuthResult, RaftOp } from '../../../contracts/member-api.ts';
import { ROOT } from '../../../state/auth/auth-store.ts';
import type { LoginRequest } from '../../../state/auth/authenticator.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import type { Method } from '../../dispatch/method.ts';
import { methods } from '../../dispatch/methods.ts';
import type { Handler } from '../../dispatch/pending-call.ts';
import { failWithThrown } from '../../dispatch/status.ts';
import { replyWith, type V3Context } from '../context.ts';
import { CallSink } from '../result-sinks.ts';
import type { V2Root } from './v2-root.ts';

type RequestOf<Kind> = Extract<RaftOp, { kind: Kind }>['request'];

const EVERY_KEY: Permission = {
  permType: PermissionType.READWRITE,
  key: emptyBytes,
  rangeEnd: Uint8Array.of(0),
};
const NO_PASSWORD = { password: '', hashedPassword: '' };

/** Registers the Auth service. */
export function registerAuth(
  dispatcher: Dispatcher,
  context: V3Context<'revision' | 'propose'>,
  v2Root: V2Root,
): void {
  const { member, auth } = context;
  const { store, authenticator } = auth;
  const { Auth } = methods;

  function query<Request, Response>(
    method: Method<Request>,
    codec: MessageType<Response>,
    respond: (
      request: Request,
      call: UnaryCall,
      caller: Caller,
    ) => NoInfer<Partial<Response> | Promise<Partial<Response>>>,
  ): void {
    dispatcher.unary(method, async (call, request, caller) => {
      try {
        const result = respond(request, call, caller);
        // Await only a promise. Awaiting a plain result would keep the decoded records of all concurrent queries on the heap at
        // once.
        const response = codec.create(result instanceof Promise ? await result : result);
        replyWith(context, call, member.revision(), codec.encode(response));
      } catch (thrown) {
        failWithThrown(call, thrown);
      }
    });
  }

  function change<Kind extends RaftOp['kind']>(
    kind: Kind,
    method: Method<RequestOf<Kind>>,
    prepare?: (request: RequestOf<Kind>) => Promise<RequestOf<Kind>>,
  ): void {
    const acknowledge = (call: UnaryCall, { revision }: AuthResult): void =>
      replyWith(context, call, revision, emptyBytes);
    const propose: Handler<UnaryCall, RequestOf<Kind>> = async (call, received, caller) => {
      try {
        const request = prepare === undefined ? received : await prepare(received);
        // The signature pairs kind and request, which the compiler cannot see in the union.
        const op = { kind, request, raw: undefined, requester: caller.identity } as RaftOp;
        member.propose(op, new CallSink(context, call, acknowledge));
      } catch (thrown) {
        failWithThrown(call, thrown);
      }
    };
    dispatcher.unary(method, v2Root.guard(propose));
  }

  query(Auth.Authenticate, AuthenticateResponse, async ({ name, password }, call, caller) => {
    const v2Login = v2Root.logIn(name, password, caller);
    const v2Token = v2Login && (await v2Login);
    if (v2Token !== undefined) return { token: v2Token };
    const { logins, writes } = context.queues;
    const request: LoginRequest = {
      get cancelled() {
        return call.cancelled;
      },
      inTurn: logins.turnOf(caller, name),
      log: { propose: (op, sink) => writes.propose(caller, op, sink) },
    };
    const { admission } = dispatcher;
    const login = authenticator.login(name, password, request, () => admission.awaitLeader(call));
    const token = await admission.shedding.unlessShed(call, login);
    if (typeof token !== 'string') throw token;
    return { token };
  });
  query(Auth.AuthStatus, AuthStatusResponse, () => ({ enabled: auth.enabled, authRevision: auth.revision }));
  query(Auth.UserGet, AuthUserGetResponse, ({ name }) => ({ roles: store.user(name).roles }));
  query(Auth.UserList, AuthUserListResponse, () => ({ users: store.userNames() }));
  query(Auth.RoleList, AuthRoleListResponse, () => ({ roles: store.roleNames() }));
  query(Auth.RoleGet, AuthRoleGetResponse, ({ role }) => {
    const { keyPermission } = store.role(role);
    return { perm: role === ROOT ? [EVERY_KEY] : keyPermission };
  });

  change('authEnable', Auth.AuthEnable);
  change('authDisable', Auth.AuthDisable);
  change('authUserAdd', Auth.UserAdd, async (request) => ({
    ...request,
    ...(request.options?.noPassword === true ? NO_PASSWORD : await authenticator.preparePassword(request)),
  }));
  change('authUserChangePassword', Auth.UserChangePassword, async (request) => ({
    ...request,
    ...(await authenticator.preparePassword(request)),
  }));
  change('authUserDelete', Auth.UserDelete);
  change('authUserGrantRole', Auth.UserGrantRole);
  change('authUserRevokeRole', Auth.UserRevokeRole);
  change('authRoleAdd', Auth.RoleAdd);
  change('authRoleDelete', Auth.RoleDelete);
  change('authRoleGrantPermission', Auth.RoleGrantPermission);
  change('authRoleRevokePermission', Auth.RoleRevokePermission);
}
