// Writes and reads the headers that identify a peer.

import { hex64, MIN_CLUSTER_VERSION, parseHex64 } from '@quorate/base';
import type { Forwarder } from '../../contracts/member-api.ts';
import type { PeerReport, Rejection } from '../../contracts/peer-report.ts';
import type { PeerSoftware } from '../../contracts/transport.ts';
import { parseVersion } from '../../state/membership/version.ts';
import { encodeReport, parseReport } from '../requests/report.ts';

/** etcd 2.0 sends no version headers, so a missing header means this version. */
export const DEFAULT_VERSION = '2.0.0';
/** Quorate extensions, which distinguish a Quorate member from Go etcd of the same version. Release 0.10 reads the capabilities. */
const OURS = {
  'X-Server-Software': 'Quorate',
  'X-Quorate-Capabilities': 'history,term-bound-proposals',
} as const;

export type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The local member's identity, sent with every request. */
export interface Identity {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** The announced version, which never exceeds `--cluster-version-limit`. */
  readonly serverVersion: string;
  /** The advertised peer URLs. If empty, `X-PeerURLs` is omitted. */
  readonly peerURLs: readonly string[];
  /** The member's current report. */
  readonly report?: (asker?: PeerReport) => PeerReport;
  /** Judges a peer's report. */
  readonly admit?: (sender: PeerReport) => Rejection | undefined;
}

export function headerText(headers: Headers, name: string): string {
  const value = headers[name];
  return typeof value === 'string' ? value : (value?.[0] ?? '');
}

/** Headers of a request to a peer. */
export function requestHeaders(identity: Identity): Record<string, string> {
  return {
    'X-Server-From': hex64(identity.id),
    'X-Server-Version': identity.serverVersion,
    'X-Min-Cluster-Version': MIN_CLUSTER_VERSION,
    'X-Etcd-Cluster-ID': hex64(identity.clusterId),
    ...extensionHeaders(identity),
    ...(identity.peerURLs.length === 0 ? {} : { 'X-PeerURLs': identity.peerURLs.join(',') }),
  };
}

/** For a lease request. Go etcd ignores the header. */
export function forwarderHeaders(forwarder: Forwarder | undefined): Record<string, string> {
  return forwarder === undefined
    ? {}
    : { 'X-Quorate-Forwarder': `${hex64(forwarder.memberId)} ${forwarder.term}` };
}

/** Undefined if the header is absent or malformed. */
export function forwarderIn(headers: Headers): Forwarder | undefined {
  const [, id, term] = /^(\w+) (\d+)$/.exec(headerText(headers, 'x-quorate-forwarder')) ?? [];
  const memberId = parseHex64(id);
  return memberId === undefined ? undefined : { memberId, term: Number(term) };
}

/** The headers that Go members ignore; also sent in the response to a stream request. */
export function extensionHeaders({ report }: Identity): Record<string, string> {
  return report === undefined ? OURS : { ...OURS, 'X-Quorate-Report': encodeReport(report()) };
}

export function senderReport(headers: Headers): PeerReport | undefined {
  return parseReport(headerText(headers, 'x-quorate-report'));
}

/** The sender's version, or undefined if the header is invalid. */
export function serverVersionOf(headers: Headers): string | undefined {
  const text = headerText(headers, 'x-server-version') || DEFAULT_VERSION;
  return parseVersion(text) === undefined ? undefined : text;
}

/** The sender's implementation and version, or undefined if the version is invalid. */
export function softwareOf(headers: Headers): PeerSoftware | undefined {
  const version = serverVersionOf(headers);
  if (version === undefined) return undefined;
  const isOurs = headerText(headers, 'x-server-software') === OURS['X-Server-Software'];
  return { version, isOurs };
}

/** The sender's ID and peer URLs, if the headers carry both. */
export function senderOf(headers: Headers): { id: bigint; peerURLs: string[] } | undefined {
  const id = parseHex64(headerText(headers, 'x-server-from'));
  const urls = headerText(headers, 'x-peerurls');
  return id === undefined || urls === '' ? undefined : { id, peerURLs: urls.split(',') };
}
