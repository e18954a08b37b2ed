// What a pod of the chart can learn about the members without the Kubernetes API and without a login.

import { joinHostPort } from '@quorate/base';
import { type ClientTlsOptions, resolveHost } from '@quorate/wire';
import { httpGet } from '../http-get.ts';
import type { Voter } from './pre-stop.ts';

/** The chart's --listen-metrics-urls. */
const PROBE_PORT = 2381;
/** This port is open only while a pod's preStop hook runs, which tells the other pods that it is stopping. */
export const STOPPING_PORT = 2382;
const PROBE_TIMEOUT_MS = 5_000;

type Tls = ClientTlsOptions | undefined;

/** An entry of the peer port's /members. */
export interface ListedMember {
  readonly name?: string;
  readonly isLearner?: boolean;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
}

async function responds(url: string, path: string, tls?: Tls): Promise<boolean> {
  const page = await httpGet(url, path, { tls, timeoutMs: PROBE_TIMEOUT_MS }).catch(() => undefined);
  return page?.text === 'ok\n';
}

export function isReadyAt(address: string): Promise<boolean> {
  return responds(`http://${joinHostPort(address, PROBE_PORT)}`, '/readyz');
}

export function isLiveAt(address: string): Promise<boolean> {
  return responds(`http://${joinHostPort(address, PROBE_PORT)}`, '/livez');
}

/** Undefined if the member has no witness. */
export async function witnessStateAt(address: string): Promise<string | undefined> {
  const url = `http://${joinHostPort(address, PROBE_PORT)}`;
  const { text } = await httpGet(url, '/metrics', { tls: undefined, timeoutMs: PROBE_TIMEOUT_MS });
  return /^quorate_witness_state\{state="(.+)"\} 1$/m.exec(text)?.[1];
}

export const peerHostOf = ({ peerURLs: [url = ''] }: ListedMember): string => new URL(url).hostname;

export async function listVoters(peerUrl: string, tls: Tls): Promise<ListedMember[]> {
  const { status, text } = await httpGet(peerUrl, '/members', { tls, timeoutMs: PROBE_TIMEOUT_MS });
  if (status !== 200) throw new Error(`${peerUrl}/members: status ${status}`);
  return (JSON.parse(text) as ListedMember[]).filter(({ isLearner }) => !isLearner);
}

/** Probes readiness on the client port, because members outside the StatefulSet may lack the chart's probe port. */
export async function observeVoter(member: ListedMember, tls: Tls): Promise<Voter> {
  const host = peerHostOf(member);
  const [clientUrl] = member.clientURLs ?? [];
  // Check the hook first, so that a member that stops between the two probes is not reported as ready and staying.
  const isStopping = await responds(`http://${host}:${STOPPING_PORT}`, '/');
  const isReady = clientUrl !== undefined && (await responds(clientUrl, '/readyz', tls));
  return { name: member.name || host, isReady, isStopping };
}

/** Whether DNS states that the name does not exist. A failure to reach DNS proves nothing. */
export function isUnknownHost(host: string): Promise<boolean> {
  return resolveHost(host).then(
    () => false,
    (error: NodeJS.ErrnoException) => error.code === 'ENOTFOUND',
  );
}
