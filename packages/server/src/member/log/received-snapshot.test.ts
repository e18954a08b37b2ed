// Which snapshots a follower accepts, and what a crash leaves of one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DiskError, hex64 } from '@quorate/base';
import { eventually } from '@quorate/base/testing';
import { EntryType, RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { foundCluster } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { PeerReceiver } from '../../contracts/transport.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import type { MemberOverrides } from '../testing/bare-member.ts';
import { noPeers } from '../testing/bare-member.ts';
import { TestPlace } from '../testing/fixtures.ts';
import { type Interference, interferingDisk } from '../testing/interfering-disk.ts';
import { TestClock } from '../testing/test-clock.ts';

const INITIAL = ['default', 'b', 'c'].map((name, at) => `${name}=http://localhost:${2380 + at}`).join();
const { local, members } = foundCluster(parseInitialCluster(INITIAL), 'etcd-cluster', 'default');
const leader = members.find((member) => member.id !== local.id)?.id ?? 0n;
const SNAPSHOT_INDEX = 50;

function fromLeader(rest: Partial<RaftMessage>): RaftMessage {
  return RaftMessage.create({ from: leader, to: local.id, term: 2, ...rest });
}

function snapshotAt(index: number): RaftMessage {
  const voters = members.map(({ id }) => id);
  const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const snapshot = { data: new V2Store().save(), metadata: { index, term: 2, confState } };
  return fromLeader({ type: MessageType.MsgSnap, snapshot });
}

/** Committed entries after the founding ones, up to `last`. */
function entriesUpTo(last: number): RaftMessage {
  const index = members.length;
  const entries = Array.from({ length: last - index }, (_, at) => ({
    type: EntryType.EntryNormal,
    term: 2,
    index: index + 1 + at,
    data: new Uint8Array(),
  }));
  return fromLeader({ type: MessageType.MsgApp, index, logTerm: 1, entries, commit: last });
}

class Follower {
  readonly clock = new TestClock();
  readonly interference: Interference = {};
  readonly place: TestPlace;
  readonly replaced: string[] = [];
  receiver: PeerReceiver | undefined;

  constructor(directory?: string) {
    const disk = interferingDisk(this.interference);
    this.place = new TestPlace({
      clock: this.clock,
      disk,
      ...(directory === undefined ? {} : { directory }),
    });
  }

  halted() {
    return eventually('the member to halt', 60_000, async () => {
      await this.clock.turns(3);
      return this.replaced[0] ?? this.place.fatals[0];
    });
  }

  start() {
    const options: MemberOverrides = {
      initialCluster: INITIAL,
      createTransport: (receiver, cluster) => {
        this.receiver = receiver;
        assert.equal(hex64(cluster.memberId), hex64(local.id));
        return noPeers;
      },
      onReplaced: () => this.replaced.push('replaced'),
    };
    return this.place.start(options);
  }
}

test('once Raft has accepted a snapshot, the member accepts no other', async () => {
  const follower = new Follower();
  const member = await follower.start();
  await follower.clock.turns(3);
  const receiver = follower.receiver as PeerReceiver;
  assert.equal(receiver.takesSnapshots(), true);
  receiver.step(snapshotAt(SNAPSHOT_INDEX));
  assert.equal(receiver.takesSnapshots(), false, 'raft has it, the log not yet');
  await follower.halted();
  assert.deepEqual(follower.replaced, ['replaced']);
  assert.equal(receiver.takesSnapshots(), false, 'the log has it, the store is not in place');
  await member.stop();
  follower.place.remove();
});

test('a snapshot that Raft ignores does not block the next one', async () => {
  const follower = new Follower();
  const member = await follower.start();
  await follower.clock.turns(3);
  const receiver = follower.receiver as PeerReceiver;
  receiver.step(snapshotAt(1));
  assert.equal(receiver.takesSnapshots(), true);
  await member.stop();
  follower.place.remove();
});

test('a partly recorded snapshot stays invalid, however far the log grows', async () => {
  const follower = new Follower();
  const member = await follower.start();
  await follower.clock.turns(3);
  const first = follower.receiver as PeerReceiver;
  // Its record is written, but not the commit index that validates it.
  let writes = 0;
  follower.interference.write = () => {
    if (++writes === 2) throw new DiskError('ENOSPC', 'write', 'wal');
  };
  first.step(snapshotAt(SNAPSHOT_INDEX));
  await follower.halted();
  assert.equal(follower.place.fatals.length, 1);
  await follower.place.crash(member);

  const again = new Follower(follower.place.directory);
  again.place.backend = follower.place.backend;
  const second = await again.start();
  await again.clock.turns(3);
  again.receiver?.step(entriesUpTo(SNAPSHOT_INDEX + 10));
  await again.clock.turns(10);
  assert.equal(second.appliedIndex(), SNAPSHOT_INDEX + 10);
  await again.place.crash(second);

  const last = new Follower(follower.place.directory);
  last.place.backend = again.place.backend;
  const third = await last.start();
  assert.equal(third.appliedIndex(), SNAPSHOT_INDEX + 10);
  await third.stop();
  follower.place.remove();
});
