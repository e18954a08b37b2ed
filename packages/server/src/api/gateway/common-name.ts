// The gateway never takes the user from a client certificate: a browser presents its certificate for any site's request.
// A caller that seems to rely on it gets etcd's explanation instead of "user name is empty".
import { services } from '@quorate/proto';
import { type HttpRequest, peerCommonName } from '@quorate/wire';
import { methodAt } from './methods.ts';

export const COMMON_NAME_IGNORED =
  'CommonName of client sending a request against gateway will be ignored and not used as expected\n';

/** Whether a gateway request needs a user, and its only credential is a certificate's common name. */
export function reliesOnCommonName(request: HttpRequest): boolean {
  if (request.headers['authorization'] !== undefined || !peerCommonName(request)) return false;
  const method = methodAt((request.url ?? '').split('?', 1)[0] as string);
  return method !== undefined && method !== services.Auth.Authenticate && method !== services.Auth.AuthStatus;
}
