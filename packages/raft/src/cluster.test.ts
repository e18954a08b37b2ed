// Safety under an adversary, then liveness after it: fixed seeds, every setting that changes the protocol.
import { strict as assert } from 'node:assert';
import { test } from 'node:test';
import { NO_BYTES } from './messages.ts';
import { runAdversary } from './testing/adversary.ts';
import { Cluster, type ClusterSettings } from './testing/cluster.ts';
import { ConfChangeTransition, ConfChangeType } from './types.ts';

/** More seeds and longer runs on demand: RAFT_ADVERSARY=20 multiplies the seeds. */
const FACTOR = Number(process.env['RAFT_ADVERSARY'] ?? '1');

const VARIANTS: ReadonlyArray<{ name: string; settings: ClusterSettings; confChanges: boolean }> = [
  { name: 'plain elections', settings: {}, confChanges: false },
  { name: 'check-quorum and pre-vote', settings: { checkQuorum: true, preVote: true }, confChanges: false },
  {
    name: 'asynchronous storage writes',
    settings: { asyncStorageWrites: true, preVote: true },
    confChanges: false,
  },
  {
    name: 'membership changes',
    settings: { checkQuorum: true, preVote: true },
    confChanges: true,
  },
  {
    name: 'membership changes, asynchronous storage writes, stepping down on removal',
    settings: { checkQuorum: true, preVote: true, asyncStorageWrites: true, stepDownOnRemoval: true },
    confChanges: true,
  },
  {
    name: 'commit news deferred',
    settings: { checkQuorum: true, preVote: true, deferCommitNews: true, requesterConfirmsRead: true },
    confChanges: true,
  },
  {
    name: 'small windows and one entry a Ready',
    settings: {
      maxInflightMessages: 1,
      maxSizePerMessage: 1,
      maxCommittedSizePerReady: 1,
      maxUncommittedSize: 64,
      checkQuorum: true,
      preVote: true,
    },
    confChanges: false,
  },
];

for (const { name, settings, confChanges } of VARIANTS) {
  test(`safety and recovery under loss, reordering and crashes: ${name}`, () => {
    let committed = 0;
    let crashes = 0;
    let reads = 0;
    for (let seed = 1; seed <= 6 * FACTOR; seed++) {
      for (const nodes of [3, 5]) {
        try {
          const report = runAdversary({
            seed,
            nodes: confChanges ? nodes + 2 : nodes,
            voters: nodes,
            events: 20_000,
            settings,
            confChanges,
          });
          committed += report.committed;
          crashes += report.crashes;
          reads += report.reads;
        } catch (error) {
          throw new Error(`seed ${seed} with ${nodes} nodes`, { cause: error });
        }
      }
    }
    assert.ok(committed > 1_000 * FACTOR, `the runs made progress: ${committed} entries`);
    assert.ok(crashes > 300 * FACTOR, `the runs crashed nodes: ${crashes}`);
    assert.ok(reads > 200 * FACTOR, `the runs answered reads: ${reads}`);
  });
}

test('a node that lost the end of a write is not elected by those who have been removed', () => {
  const cluster = new Cluster(5, { checkQuorum: true, preVote: true });
  const work = (...ids: number[]): void => {
    for (const id of ids) while (cluster.raw(id).hasReady()) cluster.node(id).handleReady();
  };
  /** Delivers what is in the air, but for what goes to these. */
  const deliver = (...lost: bigint[]): void => {
    for (const message of cluster.air.splice(0)) if (!lost.includes(message.to)) cluster.deliver(message);
  };
  const remove = (nodeID: bigint): void => {
    const changes = [{ type: ConfChangeType.ConfChangeRemoveNode, nodeID }];
    const transition = ConfChangeTransition.ConfChangeTransitionAuto;
    cluster.raw(1).proposeConfChange({ transition, changes, context: NO_BYTES });
    work(1);
  };
  cluster.campaign(1);
  remove(5n);
  deliver(5n);
  work(2, 3, 4);
  deliver();
  work(1);
  // 2 hears that the first change is committed only with the second one, and of that keeps the entry alone.
  deliver(2n, 5n);
  work(3, 4);
  remove(4n);
  deliver(5n);
  cluster.node(2).handleReady('mid-write');
  work(3, 4);
  deliver();
  work(1);
  deliver(2n, 4n, 5n);
  work(3);
  assert.deepEqual(cluster.node(3).durable.confState.voters, [1n, 2n, 3n]);

  cluster.isolate(1, 3);
  cluster.propose(1, 'acknowledged');
  cluster.node(2).start();
  for (let tick = 0; tick < 100; tick++) {
    cluster.tickAll();
    cluster.settle();
  }
  assert.equal(cluster.leader?.id, 1n);
  cluster.heal();
});
