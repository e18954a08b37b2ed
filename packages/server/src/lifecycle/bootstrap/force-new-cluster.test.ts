import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { ConfChange, WalMetadata } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType } from '@quorate/raft';
import { foundingEntries } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { parseMemberContext } from '../../state/membership/cluster-member.ts';
import { memberOf } from '../testing/fixtures.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import type { OpenedLog } from './open-log.ts';

const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: 3n, clusterID: 9n }));
const { ConfChangeAddNode, ConfChangeRemoveNode } = ConfChangeType;

/** What member 3 of the voters 1 and 2 and the learner 3 adds to its log. */
function alone(changes: readonly ConfChange[], wasRemoved = false): ConfChange[] {
  const written: Entry[] = [];
  const entries = changes.map((change, at) => ({
    type: EntryType.EntryConfChange,
    term: 2,
    index: 11 + at,
    data: ConfChange.encode(change),
  }));
  const log = {
    memberId: 3n,
    clusterId: 9n,
    snapshot: { metadata: { confState: { voters: [1n, 2n], learners: [3n] } } },
    contents: { metadata, hardState: { term: 2, vote: 0n, commit: 10 }, entries },
    wal: { save: (_state: unknown, appended: readonly Entry[]) => written.push(...appended), sync() {} },
  };
  const options = { name: 'c', peerURLs: ['http://c:2380'], logger: silentLogger };
  try {
    forceNewCluster(options, log as unknown as OpenedLog, 10 + entries.length, wasRemoved, () =>
      assert.equal(written.length, 0),
    );
  } catch (error) {
    assert.equal(written.length, 0);
    throw error;
  }
  return written.map((entry) => ConfChange.decode(entry.data));
}

const told = ({ type, nodeID }: ConfChange): [number, bigint] => [type, nodeID];

test('a learner that forces a new cluster is promoted before the voters are removed', () => {
  const changes = alone([]);
  const removals = [1n, 2n].map((id) => [ConfChangeRemoveNode, id]);
  assert.deepEqual(changes.map(told), [[ConfChangeAddNode, 3n], ...removals]);
  const { isPromote } = parseMemberContext(Buffer.from((changes[0] as ConfChange).context).toString());
  assert.equal(isPromote, true);
});

test('members removed before are not removed again', () => {
  const changes = alone([ConfChange.create({ type: ConfChangeRemoveNode, nodeID: 1n })]);
  assert.deepEqual(changes.map(told), [
    [ConfChangeAddNode, 3n],
    [ConfChangeRemoveNode, 2n],
  ]);
});

test('a removed member founds no cluster, and its log stays as it was', () => {
  assert.throws(() => alone([], true), /has been removed from its cluster/);
  const removal = ConfChange.create({ type: ConfChangeRemoveNode, nodeID: 3n });
  assert.throws(() => alone([removal]), /has been removed from its cluster/);
});

test('a member that has not seen its own addition adds itself, in place of the uncommitted entries and durably', () => {
  const steps: string[] = [];
  const log = {
    memberId: 3n,
    clusterId: 9n,
    contents: {
      metadata,
      hardState: { term: 2, vote: 0n, commit: 1 },
      entries: [
        ...foundingEntries([memberOf(1), memberOf(2)]),
        { type: EntryType.EntryNormal, index: 3, term: 2, data: emptyBytes },
      ],
    },
    wal: { save: () => steps.push('save'), sync: () => steps.push('sync') },
  };
  const logger = {
    ...silentLogger,
    info: (_message: string, fields = {}) => steps.push(String(Object.values(fields))),
  };
  const { contents } = forceNewCluster({ name: 'c', peerURLs: ['url'], logger }, log as never, 2, false, () =>
    steps.push('history'),
  );
  assert.deepEqual(steps, ['2,1', 'history', 'save', 'sync', '9,3,6']);
  assert.deepEqual(
    contents.entries.slice(2).map(({ index, data }) => [index, ...told(ConfChange.decode(data))]),
    [
      [3, ConfChangeAddNode, 3n],
      [4, ConfChangeRemoveNode, 1n],
      [5, ConfChangeRemoveNode, 2n],
      [6, ConfChangeType.ConfChangeUpdateNode, 3n],
    ],
  );
});
