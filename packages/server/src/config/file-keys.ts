// The keys of the config file: the flags' names, and etcd's nested groups.
import { flagByName } from './flag-table.ts';

/** Maps a key to a flag name or to a nested group. An empty name is a key that has no effect in etcd either. */
export interface KeyGroup {
  readonly [key: string]: string | KeyGroup;
}

function prefixed(prefix: string, keys: readonly string[]): KeyGroup {
  return Object.fromEntries(keys.map((key) => [key, prefix + key]));
}

/** The keys that both `*-transport-security` groups have. */
export const TLS_KEYS: readonly string[] = [
  'cert-file',
  'key-file',
  'client-cert-file',
  'client-key-file',
  'client-cert-auth',
  'trusted-ca-file',
  'ca-file',
  'auto-tls',
];
const ALLOWED = ['allowed-cn', 'allowed-hostname'];
const DISCOVERY_CLIENT = [
  'endpoints',
  'dial-timeout',
  'request-timeout',
  'keepalive-time',
  'keepalive-timeout',
];
const DISCOVERY_TLS = ['cert', 'key', 'cacert', 'insecure-transport', 'insecure-skip-tls-verify'];

export const FILE_KEYS: KeyGroup = {
  ...prefixed('', [...flagByName.keys()]),
  'client-transport-security': {
    ...prefixed('', [...TLS_KEYS, 'client-crl-file']),
    ...prefixed('client-cert-', ALLOWED),
    'skip-client-san-verification': '',
  },
  'peer-transport-security': {
    ...prefixed('peer-', [...TLS_KEYS, 'skip-client-san-verification']),
    ...prefixed('peer-cert-', ALLOWED),
    'peer-crl-file': 'peer-crl-file',
  },
  'discovery-config': {
    ...prefixed('discovery-', ['token', 'user', 'password', ...DISCOVERY_CLIENT, ...DISCOVERY_TLS]),
    client: {
      ...prefixed('discovery-', DISCOVERY_CLIENT),
      secure: prefixed('discovery-', [...DISCOVERY_TLS, 'server-name']),
      auth: { username: 'discovery-user', password: 'discovery-password' },
    },
  },
  'socket-options': prefixed('socket-', ['reuse-port', 'reuse-address']),
};
