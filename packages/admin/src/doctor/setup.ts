// Findings about how the members are set up: clocks, certificates, versions and open ports.
import { formatDuration } from '../format.ts';
import { checkAgain, statusTable } from './commands.ts';
import { toleranceOf } from './condition.ts';
import {
  type ClusterFacts,
  etcdctl,
  type Finding,
  isOnTrial,
  type MemberFacts,
  namesOf,
  type OpenPort,
  scraped,
} from './facts.ts';

/** The smallest difference between members' clocks that is reported. Members log a warning at the same threshold. */
const CLOCK_DRIFT_MS = 1000;
const CERTIFICATE_WARNING_MS = 14 * 24 * 3_600_000;

function* checkClocks(facts: ClusterFacts): Generator<Finding> {
  const clocks = facts.members.flatMap(({ name, clockOffsetMs: offset }) =>
    offset ? [{ name, offset }] : [],
  );
  const ahead = clocks.toSorted((a, b) => b.offset[0] - a.offset[0])[0];
  const behind = clocks.toSorted((a, b) => a.offset[1] - b.offset[1])[0];
  if (ahead === undefined || behind === undefined) return;
  const driftMs = ahead.offset[0] - behind.offset[1];
  if (driftMs < CLOCK_DRIFT_MS) return;
  yield {
    check: 'clock-drift',
    severity: 'warning',
    members: [ahead.name, behind.name],
    problem: `The clock of ${ahead.name} is at least ${formatDuration(driftMs / 1000)} ahead of that of ${behind.name}.`,
    advice:
      'v2 TTLs, JWTs and certificates depend on the clocks. Check the time service on both hosts, with timedatectl.',
    command: checkAgain(facts),
  };
}

function* checkCertificates(facts: ClusterFacts, member: MemberFacts): Generator<Finding> {
  const { nowMs } = facts;
  const { name, metrics, certificateExpiryMs } = member;
  const files = metrics?.samples('quorate_tls_certificate_expiry_timestamp_seconds') ?? [];
  const certificates = files.map(({ labels, value }) => ({ what: labels['file'] ?? '', atMs: value * 1000 }));
  // Add the certificate that the client port served, because Go etcd has no such metric.
  if (certificateExpiryMs !== undefined && !certificates.some(({ atMs }) => atMs === certificateExpiryMs)) {
    certificates.push({ what: 'on the client port', atMs: certificateExpiryMs });
  }
  for (const { what, atMs } of certificates) {
    if (atMs - nowMs > CERTIFICATE_WARNING_MS) continue;
    const time = formatDuration(Math.abs(atMs - nowMs) / 1000);
    yield {
      check: 'certificate',
      severity: atMs < nowMs ? 'critical' : 'warning',
      members: [name],
      problem: `The certificate ${what} of ${name} ${atMs < nowMs ? `expired ${time} ago` : `expires in ${time}`}.`,
      advice:
        'Renew it, with etcdutl certs if that issued it, and replace the file. The member needs no restart.',
      command: checkAgain(facts),
    };
  }
}

function* checkReloads(facts: ClusterFacts, { name, metrics }: MemberFacts): Generator<Finding> {
  for (const { labels, value } of metrics?.samples('quorate_tls_reload_failed') ?? []) {
    if (value === 0) continue;
    yield {
      check: 'certificate-reload',
      severity: 'warning',
      members: [name],
      problem: `${name} cannot load its changed TLS file ${labels['file']}, and still uses the previous certificates.`,
      advice:
        'It would not start with these files. Check that they are complete and readable, and that the key matches the certificate. The log line "failed to reload TLS certificates" has the cause.',
      command: checkAgain(facts),
    };
  }
}

function* checkVersions(facts: ClusterFacts): Generator<Finding> {
  const members = scraped(facts);
  const versions = members.map(({ metrics }) => metrics.label('etcd_server_version', 'server_version') ?? '');
  if (new Set(versions.map((version) => version.split('.', 2).join('.'))).size < 2) return;
  yield {
    check: 'mixed-versions',
    severity: 'warning',
    members: namesOf(members),
    problem: `Members run different versions: ${members.map(({ name }, at) => `${name} ${versions[at]}`).join(', ')}.`,
    advice: members.some(isOnTrial)
      ? 'That is expected of a learner during a trial. The other members should all run one version.'
      : 'The cluster offers only the features of the oldest. Finish the upgrade or migration.',
    command: statusTable(facts),
  };
}

const OPEN_PORTS: Readonly<Record<OpenPort['kind'], readonly [exposed: string, advice: string]>> = {
  v3: [
    'v3 keys',
    'Require certificates with --client-cert-auth, or add a root user and then enable authentication.',
  ],
  v2: ['v2 keys', 'Start with --enable-v2=false, or add a v2 root user and then enable v2 authentication.'],
  peer: [
    'all data',
    'Use https peer URLs with --peer-client-cert-auth. etcdutl certs issues the certificates.',
  ],
};

function* checkOpenPorts(facts: ClusterFacts): Generator<Finding> {
  const { members } = facts;
  for (const [kind, [exposed, advice]] of Object.entries(OPEN_PORTS)) {
    const urlsOf = ({ openPorts = [] }: MemberFacts): string[] =>
      openPorts.filter((port) => port.kind === kind).map(({ url }) => url);
    const open = members.filter((member) => urlsOf(member).length > 0);
    if (open.length === 0) continue;
    const problem = `Anyone who reaches ${open.flatMap(urlsOf).join(', ')} can read and change ${exposed}.`;
    // With v3 authentication, only a v3 root may add the first v2 user, so a person must supply both passwords.
    const needsV3Root =
      kind === 'v2' && !open.some(({ openPorts = [] }) => openPorts.some((port) => port.kind === 'v3'));
    yield {
      check: `open-${kind}-port`,
      severity: 'warning',
      members: namesOf(open),
      problem,
      advice: needsV3Root
        ? `${advice} Log in as the v3 root for both steps; see "The v2 API" in docs/AUTH.md.`
        : advice,
      // Enabling authentication locks out the existing clients, so the command is only the harmless first step.
      command:
        kind === 'peer' || needsV3Root || toleranceOf(facts).tone === 'bad'
          ? checkAgain(facts)
          : etcdctl(facts, ['user', 'add', 'root'], { api: kind === 'v2' ? 2 : 3 }),
    };
  }
}

export function* checkSetup(facts: ClusterFacts): Generator<Finding> {
  yield* checkClocks(facts);
  for (const member of facts.members) {
    yield* checkCertificates(facts, member);
    yield* checkReloads(facts, member);
  }
  yield* checkVersions(facts);
  yield* checkOpenPorts(facts);
}
