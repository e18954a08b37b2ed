// Doctor's findings as the console shows them, and the facts that a browser has to infer.
import {
  type ClusterFacts,
  type Condition,
  checkAgain,
  conditionOf,
  diagnose,
  type Finding,
  type Metrics,
  type OpenPort,
  protectsV2Keys,
  responding,
  toleranceOf,
  unusedWitnessNote,
  type Verdict,
  withRelayedWaits,
} from '@quorate/admin';

export interface Health {
  readonly tolerance: Verdict;
  readonly findings: readonly Finding[];
  /** By member ID in hex. */
  readonly conditions: ReadonlyMap<string, Condition>;
  /** The worst state that is known. A single member without findings is good, although it survives no failure. */
  readonly tone: Verdict['tone'];
}

export interface Observations {
  /**
   * The names of members that this page has never reached. While their peers are connected to them, the likely cause is
   * the browser's position, such as a port forward, and not the cluster.
   */
  readonly neverReached: readonly string[];
  /** A linearizable read has timed out. Metrics can look healthy all the same, as when a disk hangs. */
  readonly isStalled: boolean;
}

const STALLED: Omit<Finding, 'command'> = {
  check: 'stalled',
  severity: 'critical',
  members: [],
  problem: 'Reads are timing out, although the member reports a leader.',
  advice: 'The cluster may be losing its quorum, or a disk or the network may be overloaded.',
};

const SINGLE_MEMBER: Verdict = {
  tone: 'good',
  title: 'This member is healthy',
  detail: 'It is the only member. A cluster of three can survive the failure of one.',
};

export function assessHealth(observed: ClusterFacts, { neverReached, isStalled }: Observations): Health {
  const facts = withRelayedWaits(observed);
  const conditions = new Map(facts.members.map((member) => [member.id, conditionOf(facts, member)]));
  if (responding(facts).length === 0) {
    const detail = 'This page cannot read the /metrics of any member. Run etcdctl doctor.';
    const tolerance: Verdict = { tone: 'warn', title: "The cluster's health is unknown", detail };
    return { tolerance, findings: [], conditions, tone: 'warn' };
  }
  const findings = diagnose(facts).filter(
    ({ check, members }) => check !== 'member-unreachable' || !neverReached.includes(members[0]!),
  );
  if (isStalled && !findings.some(({ check }) => check === 'quorum' || check === 'member-stalled'))
    findings.unshift({ ...STALLED, command: checkAgain(facts) });
  const isCritical = findings.some(({ severity }) => severity === 'critical');
  const tone = isCritical ? 'bad' : findings.length > 0 ? 'warn' : 'good';
  const isHealthyAlone = tone === 'good' && facts.members.length === 1;
  const single = { ...SINGLE_MEMBER, detail: SINGLE_MEMBER.detail + unusedWitnessNote(facts) };
  return { tolerance: isHealthyAlone ? single : toleranceOf(facts), findings, conditions, tone };
}

/** Whether each API requires a login. Undefined if that is unknown or the API is off. */
export interface AuthState {
  readonly v3?: boolean | undefined;
  readonly v2?: boolean | undefined;
}

const LOCAL_URL = /^http:\/\/(localhost|127\.[\d.]+|\[::1\])(:|$)/;

/** Go etcd has no v2 API from 3.6. */
function mayServeV2(metrics: Metrics | undefined): boolean {
  const isGo = metrics?.label('etcd_server_go_version', 'server_go_version')?.startsWith('go');
  return !isGo || /^3\.[0-5]\./.test(metrics?.label('etcd_server_version', 'server_version') ?? '');
}

/**
 * Infers the open ports. A browser cannot test a TLS port without its certificate, so only plain-text URLs are known to be open.
 */
export function inferOpenPorts(
  member: {
    readonly clientURLs?: readonly string[];
    readonly peerURLs?: readonly string[];
    readonly metrics?: Metrics | undefined;
  },
  auth: AuthState,
): OpenPort[] {
  const [clients = [], peers = []] = [member.clientURLs, member.peerURLs].map((urls) =>
    urls?.filter((url) => url.startsWith('http:')),
  );
  const isRemote = (url: string): boolean => !LOCAL_URL.test(url);
  const ports = peers.filter(isRemote).map((url): OpenPort => ({ kind: 'peer', url }));
  const remoteUrl = clients.find(isRemote);
  if (auth.v3 === false && remoteUrl !== undefined) ports.push({ kind: 'v3', url: remoteUrl });
  // Enabled v3 authentication shows that the member should be protected, so an open v2 API is reported even on a local port.
  const v2Url = remoteUrl ?? (auth.v3 ? clients[0] : undefined);
  const isProtected = auth.v3 === true && protectsV2Keys(member.metrics);
  if (auth.v2 === false && !isProtected && v2Url !== undefined && mayServeV2(member.metrics))
    ports.push({ kind: 'v2', url: v2Url });
  return ports;
}
