// `npm run soak [-- --minutes M] [--members N] [--seed S] [--features a,b] [--write]`: mixed load and a year's events, then a
// verdict: memory, open files and latencies must not grow by more than a tolerance between the middle and the end. `--write` puts
// the plot into .cache/soak.svg.

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Deployment } from '../features/deployment.ts';
import { describeFeatures, drawFeatures, parseFeatures } from '../features/features.ts';
import { StreamLoad } from '../features/stream-load.ts';
import { eventually, sleep, TestCluster } from '../harness/cluster.ts';
import { oldSpan, writeOldSpan } from '../harness/old-archive.ts';
import { projectRoot, READY_MESSAGE, temporaryDirectory } from '../harness/process.ts';
import { judge } from './flatness.ts';
import { Load } from './load.ts';
import { plot } from './plot.ts';
import { takeSamples } from './sampler.ts';
import { addLearner, liveThroughYear, YEAR_FLAGS } from './year.ts';

/** The default retention, so that the old objects expire throughout the run. */
const ARCHIVE_DAYS = 3;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '30' },
    members: { type: 'string', default: '1' },
    workers: { type: 'string', default: '16' },
    'every-seconds': { type: 'string', default: '10' },
    seed: { type: 'string', default: String(randomInt(1e9)) },
    features: { type: 'string' },
    write: { type: 'boolean', default: false },
  },
});
const minutes = Number(values.minutes);
const members = Number(values.members);
const seed = Number(values.seed);
const features =
  values.features === undefined ? { ...drawFeatures(seed), archive: true } : parseFeatures(values.features);
assert.ok(features !== undefined, `unknown feature in ${values.features}`);
console.log(`seed ${seed}, features: ${describeFeatures(features)}`);

const directory = temporaryDirectory();
const deployment = new Deployment(features, seed, directory.path);
const cluster = new TestCluster(YEAR_FLAGS);
let fail: (error: Error) => void;
const failed = new Promise<never>((_, reject) => {
  fail = reject;
});
const streams = new StreamLoad({ seed, report: (_, message) => fail(new Error(message)), count() {} });
try {
  await deployment.startCollector('127.0.0.1');
  const flags: string[][] = [];
  while (flags.length < members) flags.push(deployment.configure(await cluster.make('ours')));
  const voters = [...cluster.members];
  const endpoints = voters.map(({ clientURL }) => clientURL);
  const startVoters = async (): Promise<void> => {
    for (const [at, member] of voters.entries()) cluster.startMember(member, 'new', voters, flags[at]);
    await Promise.all(voters.map(({ child }) => child.prints(READY_MESSAGE)));
  };
  await startVoters();
  await using client = deployment.client(endpoints);
  if (features.archive) {
    const { header } = await client.cluster.memberList();
    await Promise.all(voters.map((member) => member.end('SIGTERM')));
    writeOldSpan(fileURLToPath(deployment.archiveUrl), oldSpan(header?.clusterId ?? 0n, ARCHIVE_DAYS));
    await startVoters();
  }
  const learner = await cluster.make('ours');
  const learnerFlags = deployment.configure(learner);
  await addLearner(client, learner.peerURL);
  cluster.startMember(learner, 'existing', cluster.members, learnerFlags);
  await learner.child.prints(READY_MESSAGE);
  await streams.start(deployment, voters);
  const load = new Load({
    deployment,
    endpoints,
    workers: Number(values.workers),
    pauseMs: 20,
    compactEveryMs: 3000,
  });
  const samples = takeSamples(
    load,
    (cluster.members[0] as { clientURL: string }).clientURL,
    cluster.members.map(({ pid }) => pid),
    {
      deployment,
      seconds: minutes * 60,
      everySeconds: Number(values['every-seconds']),
      onSample: (s) =>
        console.log(
          `${String(s.seconds).padStart(5)} s  ${s.rss.toFixed(0)} MiB  ${s.files} files  ${s.operations.toFixed(0)} op/s  ` +
            `put ${s.putP50.toFixed(2)} (p99 ${s.putP99.toFixed(2)})  get ${s.getP50.toFixed(2)}  v2 ${s.v2P50.toFixed(2)} ms`,
        ),
    },
  );
  const year = liveThroughYear({ deployment, client, voters, learner }, minutes * 60_000);
  const run = Promise.all([samples, year]);
  // A worker that fails ends the run at once.
  const [taken, happened] = await Promise.race([run, load.finished.then(() => run), failed]);
  const endedMs = performance.now();
  await Promise.race([
    failed,
    eventually('every stream to deliver', 60_000, async () => streams.assertProgress(endedMs)),
  ]);
  const overdue = sleep(60_000, 'a request has had no response for a minute', { ref: false });
  assert.ifError(await Promise.race([load.stop(), overdue]));
  const { operations, events, connections, leases, compactions } = load.counters;
  console.log(
    `\n${minutes} minutes, ${members} member(s): ${operations} operations, ${events} watch events, ` +
      `${connections} connections, ${leases} leases, ${compactions} compactions, ` +
      [...happened].map(([name, count]) => `${count} ${name}`).join(', '),
  );
  const verdicts = judge(taken);
  for (const { name, middle, end, limit, flat } of verdicts) {
    console.log(
      `${flat ? 'flat  ' : 'GROWS '} ${name.padEnd(8)} ${middle.toFixed(2)} in the middle, ${end.toFixed(2)} at the end (at most ${limit.toFixed(2)})`,
    );
  }
  if (values.write) {
    const title = `${minutes} minutes of mixed load on ${members === 1 ? 'one member' : `${members} members`}`;
    mkdirSync(join(projectRoot, '.cache'), { recursive: true });
    writeFileSync(join(projectRoot, '.cache', 'soak.svg'), plot(taken, title));
  }
  process.exitCode = verdicts.every(({ flat }) => flat) ? 0 : 1;
} finally {
  await streams.stop();
  await deployment.dispose();
  await cluster.dispose();
  directory.dispose();
}
