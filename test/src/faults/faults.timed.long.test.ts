// The client, etcdctl and the three proxies go through each fault together. Each test prints how long each one took to
// recover. They have a deadline, so this file runs alone.

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import type { TestMember } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { clientOf } from '../proxy/fixtures.ts';
import { FaultyCluster } from './faulty-cluster.ts';
import { Workload } from './workload.ts';

const faulty = new FaultyCluster();
const { cluster, members } = faulty;
before(() => faulty.create());
after(() => faulty.dispose());
beforeEach(() => faulty.serving(members));

test('the leader is frozen', async (t) => {
  const workload = await Workload.start(t, members);
  const { victim, others } = workload;
  await cluster.moveLeader(victim);
  victim.signal('SIGSTOP');
  try {
    await faulty.serving(others);
    await workload.expectRecovery();
    await workload.expectRenewals();
  } finally {
    victim.signal('SIGCONT');
  }
});

test('a follower is partitioned from its peers', async (t) => {
  const workload = await Workload.start(t, members);
  await cluster.moveLeader(workload.others[0]);
  await faulty.partition(workload.victim);
  try {
    await workload.expectRecovery();
    await workload.expectRenewals();
  } finally {
    faulty.heal();
  }
});

test('a member is replaced', async (t) => {
  const workload = await Workload.start(t, members);
  await cluster.moveLeader(workload.others[0]);
  await faulty.replace(workload.victim);
  await faulty.start([workload.victim]);
  await workload.expectRecovery();
});

test('every member restarts after a compaction', async (t) => {
  const workload = await Workload.start(t, members);
  await workload.write('unwatched', '1');
  const { v3: revision } = await workload.write('unwatched', '2');
  await workload.client.kv.compact({ revision, physical: true });
  // An idle watch learns of new revisions once a second.
  await workload.runFor(3);
  await faulty.killAll();
  await faulty.start(members);
  await workload.expectRecovery();
});

test('the cluster is restored to an older state', async (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const file = join(directory.path, 'snapshot.db');
  const { maintenance } = clientOf(t, (members[0] as TestMember).clientURL);
  for await (const { blob } of maintenance.snapshot()) appendFileSync(file, blob);
  const workload = await Workload.start(t, members);
  await faulty.restore(file);
  await workload.expectRollback();
});
