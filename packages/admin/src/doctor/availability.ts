// Findings about members that do not work, and about the quorum.
import { formatCount, formatSize, plural } from '../format.ts';
import { Quorum } from '../voters.ts';
import { AS_TABLE, atCluster, checkAgain, statusTable, topAt } from './commands.ts';
import {
  bytesPerSecondFrom,
  type Condition,
  conditionOf,
  conditionsOf,
  hasLeader,
  spaceShortageOf,
  toleranceOf,
  votersOf,
  waitsForHolder,
  working,
} from './condition.ts';
import { mayBeWaitingSurvivor } from './data.ts';
import {
  type ClusterFacts,
  type Finding,
  isOnTrial,
  isQuorate,
  leaderOf,
  type MemberFacts,
  namesOf,
  type RespondingMember,
  responding,
  softwareOf,
} from './facts.ts';
import { isReceivingEntries, MTU_ADVICE } from './large-packets.ts';
import { isSaturated, loadOf, travelMs } from './load.ts';
import { pairOf, servesAlone } from './pair.ts';
import { moveToConnected, oneWayLink } from './peer-links.ts';
import { settingsOf } from './settings.ts';
import { forceStep, recoverStep, snapshotStep } from './survivors.ts';
import { mayPromote } from './trial.ts';
import {
  absentHolderAdvice,
  keepHolderAdvice,
  restoreWitnessAdvice,
  waitingForHolderAdvice,
} from './witness.ts';

/** A member lags if it has not applied this many entries that were committed at the earlier scrape. */
const LAG_ENTRIES = 1000;
/** Under heavy load, a read that takes this much longer than its round trips is a problem. */
const SLOW_READ_MS = 200;
/** Members in these conditions may never return, so a quorum that lacks them may need a recovery. */
const ABSENT: readonly Condition[] = ['down', 'unstarted', 'waiting', 'hung', 'files-lost'];

type Description = Pick<Finding, 'check' | 'problem' | 'advice'> &
  Partial<Pick<Finding, 'command' | 'severity'>>;

/** Go etcd has neither `etcdutl recover` nor `--self-heal`. */
function isAllQuorate(facts: ClusterFacts): boolean {
  return responding(facts).length > 0 && responding(facts).every(isQuorate);
}

/** Says nothing about a member that is down, whose flags may differ. */
function allHealThemselves(facts: ClusterFacts): boolean {
  return isAllQuorate(facts) && responding(facts).every((member) => settingsOf(member).healsItself);
}

/** Advice about --max-learners, or empty unless another learner may block a rejoin. The metrics do not report the limit. */
function learnerPlaceAdvice(facts: ClusterFacts, { id }: MemberFacts): string {
  const learners = facts.members.filter((one) => one.isLearner && one.id !== id);
  if (learners.length === 0 || !isAllQuorate(facts) || toleranceOf(facts).tone === 'bad') return '';
  return ` A member without its data rejoins as a learner, and waits while --max-learners (1 by default) leaves no place beside ${namesOf(learners).join(', ')}. In that case, promote or remove a learner, or raise the limit on every member.`;
}

/** Advice for a member that is down. Silence does not prove that it is gone, so its removal is never the suggested command. */
function downAdvice(facts: ClusterFacts, member: MemberFacts): string {
  const { id } = member;
  const start = 'Start or restart it, and read its log.';
  if (id === '')
    return 'If it is running, it may be waiting with its client port closed: read its log, or pass a URL of its --listen-metrics-urls, or another member, in --endpoints. Without peer TLS, you can also pass its peer URL. If it is not running, start it.';
  if (mayBeWaitingSurvivor(facts, member))
    return 'Do not wipe or replace it before you have read its log: it may be the former member that waits with the only copy of newer writes. If it is not running, start it.';
  // Without a quorum, it can be neither replaced nor removed.
  if (toleranceOf(facts).tone === 'bad') return start;
  const lostDisk = allHealThemselves(facts)
    ? ' If its disk is lost, start it with an empty one and --self-heal, and it rejoins by itself.'
    : ' If it runs Quorate and its disk is lost, add --self-heal to its flags.';
  const removal = atCluster(facts, ['member', 'remove', id]);
  return `${start}${isAllQuorate(facts) ? lostDisk : ''}${learnerPlaceAdvice(facts, member)} Only if it will not return, remove it with: ${removal}`;
}

function overload(facts: ClusterFacts, member: MemberFacts, symptom: string): Description {
  const top = topAt(facts, member, '--once');
  return {
    check: 'overload',
    problem: `${member.name} is overloaded: ${symptom} while it handles ${loadOf(member)}.`,
    advice: top
      ? 'top shows which prefixes, users and clients cause the load.'
      : 'Its log names the slow requests. Reduce them, or spread them over the members.',
    command: top ?? statusTable(facts),
  };
}

function stall(facts: ClusterFacts, member: RespondingMember): Description {
  const { name, metrics, read } = member;
  const reason = metrics.label('quorate_member_sick', 'reason') ?? '';
  const failure = read !== undefined && 'error' in read ? ` (${read.error})` : '';
  const isDisk = metrics.sum('quorate_member_sick', (labels) => labels['reason'] === 'disk-stalled');
  const leader = leaderOf(facts);
  if (!isDisk && !reason.endsWith('-stalled') && leader && isReceivingEntries(member, leader)) {
    const rate = formatSize(bytesPerSecondFrom(member, leader.id));
    return {
      check: 'member-stalled',
      severity: 'critical',
      problem: `${name} is catching up with ${leader.name} at ${rate} a second, and a linearizable read fails${failure}.`,
      advice:
        'If this lasts, check the bandwidth and packet loss of the link between them, and then its disk.',
    };
  }
  const cause = isDisk
    ? 'its disk does not complete writes'
    : reason.endsWith('-stalled')
      ? 'it does not apply committed writes'
      : `it has a leader, but a linearizable read fails${failure}`;
  const otherwise =
    pairOf(facts)?.hold?.holder === member
      ? keepHolderAdvice(facts)
      : 'If it does not recover, stop it, so that its clients move to the other members.';
  return {
    check: 'member-stalled',
    severity: 'critical',
    problem: `${name} is stalled: ${cause}.`,
    advice: `Check its disk with iostat and dmesg, and read its log. ${otherwise}`,
  };
}

/** Advice for a holder's peer whose own reason is unknown. */
function catchUpAdvice(facts: ClusterFacts, member: MemberFacts): string | undefined {
  if (member.waiting !== undefined || !waitsForHolder(facts, member)) return undefined;
  return `It keeps its client port closed until it has caught up with ${pairOf(facts)?.hold?.holder.name}. If that lasts, read its log, and check the link between them. ${keepHolderAdvice(facts)}`;
}

function wait(facts: ClusterFacts, member: MemberFacts): Description {
  const { id, name, waiting } = member;
  const what = waiting?.state === 'halted' ? 'waiting for an operator' : 'waiting';
  const why = waiting
    ? `(${waiting.state}): ${waiting.reason.replace(/\.$/, '')}`
    : 'and does not serve clients yet';
  const hasOnlyGoPeers =
    facts.members.length > 1 &&
    facts.members.every((one) => one.id === id || softwareOf(one)?.name === 'Go etcd');
  return {
    check: 'member-waiting',
    problem: `${name} is running, but ${what} ${why}.`,
    advice:
      waitingForHolderAdvice(facts, member) ??
      catchUpAdvice(facts, member) ??
      (waiting?.state === 'resyncing' && hasOnlyGoPeers
        ? 'Its store is damaged, and Go etcd cannot send it a new one. Remove the member, and add it again with an empty directory.'
        : // With peer TLS, the member's own reason may be unreadable.
          `Its log has the details, and says so if a restart helps.${waiting ? '' : learnerPlaceAdvice(facts, member)}`),
  };
}

function connectionLimit({ name, metrics, error }: MemberFacts): Description {
  const advice =
    'Find the client that leaks connections, with ss -tn on its host. If they are all needed, raise its limit of open files (ulimit -n, LimitNOFILE).';
  const finding = { check: 'connection-limit', severity: 'critical' } as const;
  if (metrics !== undefined)
    return {
      ...finding,
      problem: `${name} has reached its connection limit, and refuses new clients.`,
      advice,
    };
  return {
    ...finding,
    problem: `${name} accepts connections but does not serve them (${error}). It has probably reached its connection limit.`,
    advice: `${advice} A proxy without a backend looks the same.`,
  };
}

function unreachable(facts: ClusterFacts, member: MemberFacts): Description {
  const { id, name, url, clientPort, peerPort, error = 'no response' } = member;
  const check = 'member-unreachable';
  if (clientPort === 'needs-login')
    return {
      check,
      problem: `${name} responds, but could not be examined: it serves only gRPC there, and refuses its status (${error}).`,
      advice:
        'It may be healthy. Pass --user root, or add a URL of its --listen-client-http-urls or --listen-metrics-urls to --endpoints.',
    };
  if (id === '' && peerPort === 'serving')
    return {
      check,
      problem: `${name} is the peer URL of a running member.`,
      advice: "Pass the member's client URL in --endpoints.",
    };
  // A new member announces its client URL only once it has caught up.
  if (url === undefined)
    return {
      check,
      problem: `${name} is connected to its peers, but has not announced a client URL yet.`,
      advice: "A new member first loads the leader's data. Its log shows the progress.",
    };
  const patience = 'It may be far away or busy: run doctor nearer to it, or with a longer --dial-timeout.';
  if (clientPort === 'small-only')
    return {
      check: 'mtu',
      problem: `The link between this host and ${name} passes small packets and drops large ones.`,
      advice: MTU_ADVICE,
    };
  if (clientPort === 'slow')
    return {
      check,
      problem: `${name} serves small pages, but its metrics do not arrive (${error}).`,
      advice: `${patience} If they never arrive, check its log, and the MTU of the link from it.`,
    };
  const restarted = hasLeader(facts)
    ? ''
    : 'A member that has restarted keeps its client port closed until there is a quorum, and its log says so. ';
  return {
    check,
    problem: `${name} does not respond at ${url} (${error}), although ${peerPort === undefined ? 'its peers are connected to it' : 'its peer port responds'}.`,
    advice:
      clientPort === 'silent'
        ? `${patience} If it stays silent, check its limit of open files.`
        : `${restarted}A firewall or its --advertise-client-urls may keep clients from it.`,
  };
}

function cutOff(facts: ClusterFacts, member: MemberFacts): Description {
  const move = moveToConnected(facts, member);
  return {
    check: 'member-cut-off',
    problem: `${member.name} is cut off from the leader.${oneWayLink(facts, member) ?? ''}`,
    advice: `Check the firewalls, routes and certificates between the peer URLs, and read its log.${move ? ' Meanwhile, this command moves leadership to a member that reaches it.' : ''}`,
    command: move ?? atCluster(facts, ['member', 'list'], AS_TABLE),
  };
}

/** Undefined if the member has no problem of its own, or if another check describes it. */
function describe(facts: ClusterFacts, member: MemberFacts, condition: Condition): Description | undefined {
  const { id, name, url, error = 'no response' } = member;
  const where = name === url ? '' : `${url}: `;
  switch (condition) {
    case 'unstarted':
      return {
        check: 'member-down',
        problem: `${name} was added but has never started.`,
        ...(toleranceOf(facts).tone === 'bad'
          ? { advice: 'Start it.' }
          : {
              advice:
                "Start it. If it runs already, read its log: it may be loading the leader's data. If it was added by mistake, this command removes it.",
              command: atCluster(facts, ['member', 'remove', id]),
            }),
      };
    case 'down':
      return {
        check: 'member-down',
        problem: member.isUnlisted
          ? `Member ${name} is down, or cut off from the others.`
          : `${name} is down: ${where}${error}.`,
        advice: downAdvice(facts, member),
      };
    case 'tls-failure':
      return {
        check: 'tls',
        problem: `The TLS connection to ${name === url ? url : `${name} at ${url}`} failed: ${error}.`,
        advice: "The member may be healthy. Check --cacert, --cert and --key, and the member's certificate.",
      };
    case 'unreachable':
      return unreachable(facts, member);
    case 'hung':
      return {
        check: 'member-hung',
        problem: `${name} is hung: it accepts connections, but does not respond (${where}${error}).`,
        advice: 'Its process is suspended, swapping or stalled on its disk. Check its host, then restart it.',
      };
    case 'waiting':
      return wait(facts, member);
    case 'out-of-connections':
      return connectionLimit(member);
    case 'stalled':
      return stall(facts, member as RespondingMember);
    case 'overloaded':
      return { ...overload(facts, member, 'reads time out'), severity: 'critical' };
    case 'cut-off':
      return cutOff(facts, member);
    case 'working':
      return member.metrics && describeWorking(facts, member as RespondingMember);
    case 'disk-full':
    case 'files-lost':
    case 'blocked':
      return undefined;
  }
}

function describeWorking(facts: ClusterFacts, member: RespondingMember): Description | undefined {
  const { id, name, metrics, read } = member;
  const leader = leaderOf(facts);
  const committed = leader?.earlierMetrics?.sum('etcd_server_proposals_committed_total') ?? 0;
  const behind = committed - metrics.sum('etcd_server_proposals_applied_total');
  if (
    read !== undefined &&
    'ms' in read &&
    read.ms - travelMs(member) >= SLOW_READ_MS &&
    loadOf(member) !== undefined
  )
    return overload(facts, member, `a read takes ${formatCount(read.ms)} ms`);
  if (isSaturated(member)) return overload(facts, member, 'it is never idle');
  if (behind >= LAG_ENTRIES) {
    const busiest = working(facts).find((one) => loadOf(one) !== undefined);
    const top = busiest && topAt(facts, busiest, '--once', '--sort', 'writes');
    return {
      check: 'lag',
      problem: `${name} is ${plural(behind, 'write')} behind the leader.`,
      advice: top
        ? `${busiest.name} handles ${loadOf(busiest)}, and top shows who sends them.`
        : 'It may be catching up after a restart. If the gap does not shrink, check its disk, CPU and network.',
      command: top ?? statusTable(facts),
    };
  }
  // Skip a learner with only a gRPC status, which does not tell whether it is a Quorate learner on trial in a Go cluster.
  if (!member.isLearner || member.isStatusOnly || leader?.earlierMetrics === undefined) return undefined;
  return {
    check: 'learner',
    problem: `${name} has caught up, but is still a learner: it does not vote, and adds no failure tolerance.`,
    ...(isOnTrial(member) && !mayPromote(facts, member)
      ? {
          advice:
            'That is expected during a trial. Promote it only once its comparisons agree on new writes, and doctor lists nothing to change before a switch.',
        }
      : {
          advice: 'Promote it, unless it is meant to stay a read replica.',
          command: atCluster(facts, ['member', 'promote', id]),
        }),
  };
}

function recoveryAdvice(facts: ClusterFacts): string {
  const snapshot = snapshotStep(facts);
  if (snapshot !== undefined) return snapshot;
  // The procedure differs between Quorate and Go etcd, and a gRPC status does not tell which one runs.
  if (facts.members.some(({ isStatusOnly }) => isStatusOnly))
    return "If their disks are lost, add the survivors' HTTP or metrics URLs to --endpoints, and doctor says how to recover.";
  const onlyIf = 'Only if their disks are lost, stop the survivors and';
  if (!isAllQuorate(facts)) return `${onlyIf} ${forceStep(facts)}`;
  const loss = pairOf(facts)
    ? ' A recovery gives up any writes that the other member has acknowledged alone.'
    : '';
  return `${onlyIf} ${recoverStep(facts)} Then start the recovered member, and the others with --self-heal. Their --initial-cluster must name it.${loss}`;
}

/** What is wrong with each of these members, without advice. */
export function problemsOf(facts: ClusterFacts, members: readonly MemberFacts[]): string[] {
  return members.flatMap((member) => describe(facts, member, conditionOf(facts, member))?.problem ?? []);
}

/** The members that may never return. */
export function absentMembers(facts: ClusterFacts): MemberFacts[] {
  return facts.members.filter((member) => ABSENT.includes(conditionOf(facts, member)));
}

/** One finding for the outage and the absent members that cause it. */
function outage(facts: ClusterFacts, absent: readonly MemberFacts[]): Finding {
  const { title, detail } = toleranceOf(facts);
  const otherwise = new Quorum(facts.members, servesAlone).canServeWithout((member) =>
    absent.includes(member),
  )
    ? 'The others are enough for a quorum once they work and reach each other.'
    : recoveryAdvice(facts);
  const witnessFirst = restoreWitnessAdvice(facts);
  const bringBack = witnessFirst === undefined ? 'Bring' : `${witnessFirst} Otherwise, bring`;
  return {
    check: 'quorum',
    severity: 'critical',
    members: namesOf(absent),
    problem: [`${title}.`, detail, ...problemsOf(facts, absent)].join(' '),
    advice:
      absent.length > 0
        ? (absentHolderAdvice(facts) ?? `${bringBack} these members back, and read their logs. ${otherwise}`)
        : "No member is known to be down, so check the members' logs, and the network and certificates between their peer URLs.",
    command: checkAgain(facts),
  };
}

function* checkSize(facts: ClusterFacts): Generator<Finding> {
  // A single member is a deliberate choice; two members double the risk of an outage.
  if (facts.members.length !== 2 || votersOf(facts).working.length !== 2 || pairOf(facts)) return;
  const { title, detail } = toleranceOf(facts);
  yield {
    check: 'failure-tolerance',
    severity: 'warning',
    members: [],
    problem: `${title}. ${detail}`,
    advice: allHealThemselves(facts)
      ? 'Start a third member with --self-heal and an --initial-cluster that names these two. A former member rejoins in that way too; if it is running already, its log says why it waits.'
      : isAllQuorate(facts)
        ? 'Start a third member with --join and a client URL.'
        : 'Add a third member.',
    command: atCluster(facts, ['member', 'list'], AS_TABLE),
  };
}

export function* checkAvailability(facts: ClusterFacts): Generator<Finding> {
  const isOutage = responding(facts).length === 0 || toleranceOf(facts).tone === 'bad';
  const count = votersOf(facts);
  const failed = count.voters.filter((member) => !count.working.includes(member));
  const absent =
    isOutage && responding(facts).length > 0 && spaceShortageOf(facts) === undefined
      ? absentMembers(facts).filter((member) => failed.includes(member))
      : [];
  if (!isOutage) yield* checkSize(facts);
  else if (absent.length > 0 || failed.length === 0) yield outage(facts, absent);
  for (const member of facts.members.filter((one) => !absent.includes(one))) {
    for (const condition of conditionsOf(facts, member)) {
      const description = describe(facts, member, condition);
      if (description === undefined) continue;
      const { check, problem, advice, command = checkAgain(facts), severity = 'warning' } = description;
      const isCause = isOutage && failed.includes(member) && member.clientPort !== 'needs-login';
      yield {
        check,
        severity: isCause ? 'critical' : severity,
        members: [member.name],
        problem,
        advice,
        command,
      };
    }
  }
}
