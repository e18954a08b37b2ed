// How the queues, `etcdctl top` and the audit log name a caller.
import { joinHostPort, latin1Key } from '@quorate/base';
import type { PeerInfo } from '@quorate/wire';
import type { QueuedCaller } from './held-back.ts';

/** Longer keys and user names are truncated. */
export const maxNameBytes = 128;

/** The start of a key or name. It is a copy, so it does not keep a large request in memory. */
export function shortName(name: Uint8Array | string): string {
  const bytes = typeof name === 'string' ? Buffer.from(name.slice(0, maxNameBytes)) : name;
  return latin1Key(bytes.length > maxNameBytes ? bytes.subarray(0, maxNameBytes) : bytes);
}

/** Without a login, a client certificate still tells clients apart. */
export function userOf({ identity, peer }: QueuedCaller): string {
  if (identity !== undefined) return identity.username;
  return peer.tlsCommonName ? `CN=${peer.tlsCommonName}` : '';
}

export function hostOf({ remoteAddress }: PeerInfo): string {
  return remoteAddress.replace(/^::ffff:(?=\d+\.)/, '');
}

export function addressOf(peer: PeerInfo): string {
  const host = hostOf(peer);
  return host === '' ? '' : joinHostPort(host, `${peer.remotePort}`);
}
