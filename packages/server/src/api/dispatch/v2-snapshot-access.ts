// Whether a caller of Maintenance.Snapshot gets the v2 store. Only v2 credentials count: while v3 auth is off, anybody
// can make themselves its root.
import { EtcdError, GrpcCode } from '@quorate/base';
import type { V2Store } from '@quorate/v2store';
import type { Passwords } from '../../state/auth/passwords.ts';
import { BasicAuth, parseBasic } from '../../state/auth/v2/basic-auth.ts';
import { V2AuthState } from '../../state/auth/v2/state.ts';
import type { Caller, Login } from './caller.ts';

const notV2Root = new EtcdError(
  GrpcCode.PermissionDenied,
  'etcdserver: the v2 credentials are wrong, or the user lacks the v2 root role',
);

/**
 * @param authorization HTTP Basic credentials, from the `v2-authorization` metadata
 * @param caller its `login` is set to the v2 user, for the audit log
 * @returns a check against the v2 auth state at the time it is called
 * @throws EtcdError (rejects) for credentials that do not suffice
 */
export async function v2SnapshotAccess(
  v2: V2Store,
  passwords: Passwords,
  authorization: string | undefined,
  caller: Caller,
): Promise<() => boolean> {
  const state = new V2AuthState(v2);
  if (!state.enabled || authorization === undefined) return () => !state.enabled;
  const login: Login = { name: parseBasic(authorization)?.name ?? '', api: 'v2', isVerified: false };
  caller.login = login;
  const name = await new BasicAuth(state, passwords).identify(authorization);
  login.isVerified = name !== undefined;
  if (!state.isRoot(name)) throw notV2Root;
  return () => !state.enabled || state.isRoot(name);
}
