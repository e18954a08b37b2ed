// The incidents, each with the one finding that doctor must report for it.
import { rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type EtcdClient, hasReason } from '@quorate/client';
import { eventually, programOf, type TestMember } from '../../harness/cluster.ts';
import { run } from '../../robustness/commands.ts';
import { SyncTracer } from '../../robustness/sync-trouble.ts';
import { QUOTA_BYTES, type Stage } from './stage.ts';

interface Staged {
  /** What the operator does on the member's host. Without it, the printed command must be the repair. */
  repair?(): Promise<unknown>;
  /** Restores the cluster for the next incident, after the problem is gone. */
  cleanUp?(): Promise<unknown>;
}

export interface Summary {
  readonly three: RegExp;
  readonly pair: RegExp;
}

export interface Incident {
  readonly name: string;
  readonly alsoOnGo?: true;
  stage(stage: Stage): Promise<Staged>;
  /** Matches `CHECK:MEMBERS: PROBLEM`. */
  readonly finding: RegExp;
  /** For a pair, if they differ: one for each finding, because its witness can have one too. */
  readonly pairFindings?: readonly RegExp[];
  readonly summary: Summary;
  /** Otherwise a client that knows every endpoint must be able to write during the incident. */
  readonly stopsWrites?: true;
  readonly command: RegExp;
  /** The output of the command. */
  readonly prints?: RegExp;
}

export const INTACT: Summary = {
  three: /can survive 1 member failure\. 3 of 3/,
  pair: /can survive the failure of either member\. 2 of 2/,
};
const AT_RISK: Summary = {
  three: /cannot survive another failure\. 2 of 3/,
  pair: /cannot survive the failure of m1\. 1 of 2 .* m1 has served alone/,
};
const ANY: Summary = { three: /voting members/, pair: /voting members/ };
const RECHECK = / doctor$/;

function write(stage: Stage, count: number): Promise<void> {
  return stage.using(stage.members[0], async ({ kv }) => {
    for (let written = 0; written < count; written++) await kv.put('k', 'v');
  });
}

/** Keeps these loops of requests running until the returned function is called. */
function keepBusy(loops: number, request: () => Promise<unknown>): () => Promise<unknown> {
  let isStopped = false;
  const running = Array.from({ length: loops }, async () => {
    while (!isStopped) await request().catch(() => {});
  });
  return () => {
    isStopped = true;
    return Promise.all(running);
  };
}

async function restart(stage: Stage, ...members: TestMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.end('SIGKILL')));
  for (const member of members) stage.start(member);
  await stage.serving(members);
}

async function addMember(
  stage: Stage,
  { isLearner }: { readonly isLearner: boolean },
): Promise<[TestMember, bigint]> {
  const member = await stage.cluster.make(stage.kind);
  const added = await stage.using(stage.members[0], ({ cluster }) =>
    cluster.memberAdd({ peerURLs: [member.peerURL], isLearner }),
  );
  return [member, added.member?.ID as bigint];
}

async function filterPackets(rules: string): Promise<Staged> {
  await run(
    'nft',
    ['-f', '-'],
    `table ip incident { chain input { type filter hook input priority 0; ${rules}; }; }`,
  );
  return { repair: () => run('nft', ['delete', 'table', 'ip', 'incident']) };
}

const dropLarge = (...ports: number[]): Promise<Staged> =>
  filterPackets(
    ['sport', 'dport'].map((end) => `tcp ${end} { ${ports} } meta length > 1000 drop`).join('; '),
  );

export const INCIDENTS: readonly Incident[] = [
  {
    name: 'a member is killed',
    async stage(stage) {
      await stage.victim.end('SIGKILL');
      return { repair: () => restart(stage, stage.victim) };
    },
    finding: /^member-down:m3: m3 is down: .*connection refused/,
    summary: AT_RISK,
    command: RECHECK,
  },
  {
    name: 'two members are killed, or one and the witness',
    async stage(stage) {
      const [, ...lost] = stage.members;
      const { witness } = stage;
      if (witness !== undefined) witness.outage = 'refuse';
      await Promise.all(lost.map((member) => member.end('SIGKILL')));
      return {
        repair() {
          if (witness !== undefined) witness.outage = undefined;
          return restart(stage, ...lost);
        },
      };
    },
    finding: /^quorum:m2,m3: The cluster has lost quorum.* m2 is down.* m3 is down/,
    pairFindings: [
      /^quorum:m3: The cluster has lost quorum.* m3 is down/,
      /^witness:m1: .*the witness cannot be used/,
    ],
    summary: { three: /lost quorum\. 1 of 3/, pair: /lost quorum\. 1 of 2/ },
    stopsWrites: true,
    command: RECHECK,
  },
  {
    name: 'a process is suspended',
    async stage({ victim: member }) {
      member.signal('SIGSTOP');
      return { repair: async () => member.signal('SIGCONT') };
    },
    finding: /^member-hung:m3: m3 is hung/,
    summary: AT_RISK,
    command: RECHECK,
  },
  {
    name: 'a disk hangs',
    alsoOnGo: true,
    async stage(stage) {
      const tracer = SyncTracer.slow(stage.victim.pid, 200_000);
      const stop = keepBusy(1, () => write(stage, 1));
      return { repair: () => Promise.all([stop(), tracer.stop()]) };
    },
    finding: /^member-(stalled|hung):m3: m3 is (stalled|hung)/,
    summary: AT_RISK,
    command: RECHECK,
  },
  {
    name: 'a disk becomes slow after a good past',
    alsoOnGo: true,
    async stage(stage) {
      await write(stage, 200);
      const tracer = SyncTracer.slow(stage.victim.pid, 60);
      const client = stage.client(stage.victim);
      const stop = keepBusy(1, () => client.kv.put('k', 'v'));
      return {
        async repair() {
          await Promise.all([stop(), tracer.stop()]);
          for (let count = 0; count < 60; count++) await client.kv.put('k', 'v');
          client.close();
        },
      };
    },
    finding: /^slow-disk:m3: The disk of m3 is slow/,
    summary: INTACT,
    // Tracing can make the member look busy as well.
    command: / (doctor|top --once --sort in)$/,
  },
  ...[
    { state: 'nearly full', freeBytes: 40 * 1024 * 1024, summary: INTACT },
    { state: 'full', freeBytes: 8 * 1024 * 1024, summary: AT_RISK },
  ].map(
    ({ state, freeBytes, summary }): Incident => ({
      name: `a volume is ${state}`,
      async stage({ victim: { dataDir } }) {
        const { bavail, bsize } = statfsSync(dataDir);
        const filler = join(dataDir, 'filler');
        await run('fallocate', ['-l', `${bavail * bsize - freeBytes}`, filler]);
        return { repair: async () => rmSync(filler) };
      },
      finding: new RegExp(`^disk-space:m3: The disk of m3 is ${state}`),
      summary,
      command: RECHECK,
    }),
  ),
  {
    name: 'a firewall blocks one direction',
    alsoOnGo: true,
    async stage({ victim: { peerPort } }) {
      return filterPackets(`tcp dport ${peerPort} reject with tcp reset`);
    },
    // Raft can use the other direction, but only once m3 has noticed that its old connections are dead.
    finding:
      /^(peer-link|member-cut-off):.*m1 cannot connect to m3, although m3 connects to m1: a one-way partition/,
    summary: ANY,
    command: / member list$/,
    prints: /m1.*m3|m3.*m1/s,
  },
  {
    name: 'large packets to a client port are dropped',
    alsoOnGo: true,
    stage: ({ victim }) => dropLarge(victim.clientPort),
    finding: /^mtu:m3: The link between this host and m3 passes small packets/,
    summary: INTACT,
    command: RECHECK,
  },
  {
    name: 'large packets between the members are dropped',
    async stage(stage) {
      const staged = await dropLarge(...stage.members.map(({ peerPort }) => peerPort));
      await stage
        .using(stage.members[0], ({ kv }) => kv.put('k', 'v'.repeat(5000), {}, { timeoutMs: 1000 }))
        .catch(() => {});
      return staged;
    },
    finding: /^mtu:.* passes small packets and drops large ones/,
    summary: ANY,
    stopsWrites: true,
    command: RECHECK,
  },
  {
    name: 'a client leaks connections',
    async stage(stage) {
      const member = stage.victim;
      member.program = ['prlimit', '--nofile=300:300', ...programOf(stage.kind)];
      await restart(stage, member);
      member.program = undefined;
      const clients: EtcdClient[] = [];
      const leak = (): Promise<unknown> => {
        const client = stage.client(member);
        clients.push(client);
        return client.kv.range({ key: 'k' }, { timeoutMs: 3000 });
      };
      await Promise.allSettled(Array.from({ length: 170 }, leak));
      // The leak goes on, and takes any connection that a peer gives up.
      const stop = keepBusy(1, () => sleep(200).then(leak));
      return {
        async repair() {
          await stop();
          for (const client of clients) client.close();
        },
      };
    },
    finding: /^connection-limit:m3: .*connection limit/,
    summary: INTACT,
    command: RECHECK,
  },
  {
    name: 'a member with an empty disk waits for credentials',
    async stage(stage) {
      const member = stage.victim;
      await member.end('SIGKILL');
      stage.start(member, ['--self-heal', `--data-dir=${member.dataDir}-empty`], 'new');
      return { repair: () => restart(stage, member) };
    },
    finding: /^member-waiting:m3: m3 is running, but waiting \(\w+\): ./,
    summary: AT_RISK,
    command: RECHECK,
  },
  {
    name: 'a member was added by mistake',
    async stage(stage) {
      await addMember(stage, { isLearner: false });
      return {};
    },
    finding: /^member-down:\w+: \w+ was added but has never started/,
    summary: {
      three: /cannot survive another failure\. 3 of 4/,
      pair: /cannot survive another failure\. 2 of 3/,
    },
    command: / member remove \w+$/,
  },
  {
    name: 'a learner was never promoted',
    alsoOnGo: true,
    async stage(stage) {
      const [learner, id] = await addMember(stage, { isLearner: true });
      stage.start(learner, [], 'existing', [...stage.members, learner]);
      return {
        async cleanUp() {
          await stage.using(stage.members[0], ({ cluster }) => cluster.memberRemove(id));
          await learner.end('SIGKILL');
        },
      };
    },
    finding: /^learner:m\d: m\d has caught up, but is still a learner/,
    summary: INTACT,
    command: / member promote \w+$/,
  },
  {
    name: 'the history fills the quota',
    alsoOnGo: true,
    async stage(stage) {
      const value = 'x'.repeat(QUOTA_BYTES / 32);
      await stage.using(stage.members[0], ({ kv }) =>
        eventually('a full store', 60_000, () =>
          kv.put('k', value).then(
            () => undefined,
            (error: unknown) => hasReason(error, 'noSpace') || undefined,
          ),
        ),
      );
      return { cleanUp: () => write(stage, 1) };
    },
    finding: /^alarm:m\d(,m\d)*: The NOSPACE alarm is raised/,
    summary: INTACT,
    stopsWrites: true,
    command: / compaction .* && .* defrag && .* alarm disarm$/,
  },
  {
    name: 'a client overloads a member with scans',
    async stage(stage) {
      const client = stage.client(stage.victim);
      const keys = Array.from({ length: 5000 }, (_, at) => `/scanned/${at}`);
      for (let at = 0; at < keys.length; at += 1000)
        await Promise.all(keys.slice(at, at + 1000).map((key) => client.kv.put(key, 'v')));
      const scan = { key: '/scanned/', rangeEnd: '/scanned0', sortTarget: 4, sortOrder: 2, limit: 1 };
      await client.kv.range(scan);
      const stop = keepBusy(32, () => client.kv.range(scan));
      return { repair: () => stop().then(() => client.close()) };
    },
    finding: /^overload:m3: m3 is overloaded/,
    summary: ANY,
    command: / top --once$/,
    prints: /\/scanned\//,
  },
];
