// Gives the founding members of an aged run (see `age.ts`) the files of a long-running cluster: a snapshot, and a compacted store
// without keys.
import { assert, utf8Bytes } from '@quorate/base';
import { ConfState, WalMetadata } from '@quorate/proto';
import { Cluster, dataPaths, parseInitialCluster } from '@quorate/server/internal';
import {
  encodeRevisionKey,
  foundCluster,
  MemoryBackend,
  Snapshotter,
  Wal,
  writeConsistentIndex,
} from '@quorate/storage';
import { permanent, V2Store } from '@quorate/v2store';
import { type Age, ageOf } from './age.ts';
import { FOUNDING_TERM as term } from './checkers/raft/log-tree.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

/** The number of events in the initial v2 history. It must reach as far back as a drawn watch does. */
const V2_EVENTS = 20;

/** To be called before the world runs. */
export function ageCluster(world: World): void {
  const age = ageOf(world);
  world.log.startAt(age.revision);
  world.compaction.asked = age.revision;
  world.raft.tree.startAt(age.logIndex);
  for (const node of world.nodes) writeFiles(world, node, age);
}

function writeFiles(world: World, node: SimNode, { revision, logIndex: index, v2Index }: Age): void {
  const { disk, clock } = node;
  const { members, local, clusterId } = foundCluster(
    parseInitialCluster(world.initialCluster),
    'simulation',
    node.name,
  );
  const backend = new MemoryBackend({ clock, onError: (error) => world.report('exception', error.message) });
  const v2 = v2StoreAt(v2Index - members.length);
  const cluster = new Cluster({ localId: local.id, clusterId, v2, backend });
  for (const member of members) cluster.addMember(member, true);
  assert(v2.index === v2Index, 'each member takes one v2 index');
  for (const key of ['scheduledCompactRev', 'finishedCompactRev'])
    backend.put('meta', utf8Bytes(key), encodeRevisionKey(revision, 0, false));
  writeConsistentIndex(backend, index, term);
  void backend.forceCommit();

  const { dataDir, memberDir, snapDir, walDir } = dataPaths('/data', '');
  disk.makeDirectory(snapDir);
  for (const directory of ['/', dataDir, memberDir]) disk.syncDirectory(directory);
  const metadata = { index, term, confState: ConfState.create({ voters: members.map(({ id }) => id) }) };
  new Snapshotter(disk, snapDir, { clock }).save({ data: v2.save(), metadata });
  const identity = WalMetadata.encode(WalMetadata.create({ nodeID: local.id, clusterID: clusterId }));
  const wal = Wal.create(disk, walDir, identity, { clock, segmentBytes: world.settings.walSegmentBytes });
  wal.appendSnapshot(metadata);
  wal.save({ term, vote: 0n, commit: index }, []);
  wal.sync();
  wal.close();
  node.mount({ disk, backend, staged: undefined });
}

function v2StoreAt(index: number): V2Store {
  const store = new V2Store();
  const saved: object = JSON.parse(Buffer.from(store.save()).toString());
  store.recover(utf8Bytes(JSON.stringify({ ...saved, CurrentIndex: index - V2_EVENTS })));
  while (store.index < index) store.set('/0/aged', false, '', permanent, 0);
  return store;
}
