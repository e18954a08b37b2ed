// The Auth service of a cluster whose auth is off. Answered are the questions whose answer that state settles;
// managing users and roles is not built yet and says so.
import { errors, GrpcCode } from '@quorate/base';
import { AuthStatusResponse } from '@quorate/proto';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import type { Method } from '../../dispatch/method.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWith } from '../../dispatch/status.ts';
import { replyWith, type V3Context } from './context.ts';

/** The auth revision of a store that never had users: etcd starts at 1. */
const firstAuthRevision = 1;

/** Registers the Auth service. */
export function registerAuth(dispatcher: Dispatcher, context: V3Context<'revision'>): void {
  const { member } = context;
  const { Auth } = methods;

  dispatcher.unary(Auth.AuthStatus, (call) => {
    const body = AuthStatusResponse.create({ enabled: false, authRevision: firstAuthRevision });
    replyWith(context, call, member.revision(), AuthStatusResponse.encode(body));
  });

  dispatcher.unary(Auth.Authenticate, (call) => {
    failWith(call, errors.authNotEnabled);
  });

  // Nothing is on that could be switched off; etcd answers with success.
  dispatcher.unary(Auth.AuthDisable, (call) => {
    call.reply(context.headers.now());
  });

  for (const [name, method] of Object.entries(Auth)) {
    if (method === Auth.AuthStatus || method === Auth.Authenticate || method === Auth.AuthDisable) continue;
    dispatcher.unary(method as Method<unknown>, (call) => {
      call.fail(GrpcCode.Unimplemented, `etcdserver: auth is not available in this version (${name})`);
    });
  }
}
