import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { ConfChange, ConfChangeType, ConfState, EntryType } from '@quorate/proto';
import { type Entry, type Message, MessageType, newMessage, type Snapshot } from '@quorate/raft';
import { Snapshotter, Wal } from '@quorate/storage';
import { readLog } from '../../datadir/read-log.ts';
import { COMMIT_SAVE_DELAY_MS } from '../limits.ts';
import { noPeers } from '../testing/bare-member.ts';
import { TestClock } from '../testing/test-clock.ts';
import { testCore } from '../testing/test-core.ts';
import { LogDriver, type LogDriverOptions } from './log-driver.ts';

const SECTOR_BYTES = 512;
const confState = ConfState.create({ voters: [1n, 2n] });

function entries(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => ({
    type: 0,
    term,
    index: from + at,
    data: Buffer.alloc(300),
  }));
}

function follower(wal: object, given: object, transport: object = noPeers) {
  const node = testCore(confState);
  const hooks = {
    synced() {},
    resumed() {},
    roleChanged() {},
    committed() {},
    failed: assert.ifError,
    ...given,
  };
  const clock = new TestClock();
  const driver = new LogDriver({
    node,
    wal,
    transport,
    clock,
    hooks,
  } as unknown as LogDriverOptions);
  const receive = (type: MessageType, fields: Partial<Message>): void => {
    assert.equal(node.receive({ ...newMessage(type, 1n), from: 2n, term: 2, ...fields }), undefined);
    driver.pump();
  };
  const append = (): void => {
    const { index, term } = node.log.end;
    receive(MessageType.MsgApp, { index, logTerm: term, entries: entries(index + 1, index + 1, 2) });
  };
  return { node, driver, clock, receive, append };
}

/** Its syncs end when the test says so. */
function slowWal() {
  const syncs: ((error?: unknown) => void)[] = [];
  const records: string[] = [];
  const wal = {
    lastSyncMs: 0,
    save: ({ commit }: { commit: number }, saved: Entry[]) =>
      records.push(`[${saved.map(({ index }) => index)}] commit ${commit}`),
    appendSnapshot: ({ index }: { index: number }) => records.push(`snapshot ${index}`),
    flushAsync: (done: (error: unknown) => void) => syncs.push(done),
    syncAsync: (done: (error: unknown) => void) => syncs.push(done),
  };
  return { wal, records, endSync: (error?: unknown) => syncs.shift()!(error) };
}

test('a snapshot that waits for the WAL learns of a failed sync', () => {
  const { wal, endSync } = slowWal();
  const [outcomes, failures]: [boolean[], unknown[]] = [[], []];
  const { driver, append } = follower(wal, { failed: (error: unknown) => failures.push(error) });
  append();
  assert.equal(driver.isSyncing, true);
  driver.recordSnapshot({ index: 1, term: 1, confState }, (isDurable) => outcomes.push(isDurable));
  const error = new Error('EIO');
  endSync(error);
  assert.deepEqual([outcomes, failures], [[false], [error]]);
});

test('the end of a blocked write of the commit index is reported, so that the member may lead again', () => {
  const { wal, endSync } = slowWal();
  let reports = 0;
  const { driver, receive, append } = follower(wal, { synced: () => reports++ });
  append();
  endSync();
  receive(MessageType.MsgHeartbeat, { commit: 2 });
  driver.flushCommit();
  assert.deepEqual([driver.isSyncing, reports], [true, 1]);
  endSync();
  assert.deepEqual([driver.isSyncing, reports], [false, 2]);
});

test('a commit index gets its own write only after it has waited in vain for a batch', async () => {
  const { wal, records, endSync } = slowWal();
  const { clock, receive, append } = follower(wal, {});
  for (const commit of [2, 3, 4]) {
    append();
    endSync();
    receive(MessageType.MsgHeartbeat, { commit });
    await clock.advance(COMMIT_SAVE_DELAY_MS / 2);
  }
  assert.deepEqual(records.splice(0), ['[2] commit 1', '[3] commit 2', '[4] commit 3']);
  await clock.advance(COMMIT_SAVE_DELAY_MS / 2);
  assert.deepEqual(records, ['[] commit 4']);
});

test('a snapshot of entries that were committed during a sync follows their commit index', () => {
  const { wal, records, endSync } = slowWal();
  const { driver, receive, append } = follower(wal, {});
  append();
  endSync();
  append();
  receive(MessageType.MsgHeartbeat, { commit: 2 });
  driver.recordSnapshot({ index: 2, term: 2, confState }, () => records.push('recorded'));
  endSync();
  append();
  endSync();
  assert.deepEqual(records, [
    '[2] commit 1',
    '[3] commit 1',
    '[] commit 2',
    'snapshot 2',
    'recorded',
    '[4] commit 2',
  ]);
});

test('in any order of events, the commit index in the WAL names an entry that the WAL holds', () => {
  const names = ['append', 'overwrite', 'commit', 'endSync', 'recordSnapshot', 'flushCommit'] as const;
  let orders: (typeof names)[number][][] = [['append']];
  for (let count = 0; count < 4; count++)
    orders = orders.flatMap((order) => names.map((name) => [...order, name]));
  for (const order of orders) {
    const { wal, endSync } = slowWal();
    const savedTerms = [0, 1];
    const save = ({ commit }: { commit: number }, saved: Entry[]): void => {
      for (const { index, term } of saved) savedTerms.splice(index, savedTerms.length, term);
      assert.equal(savedTerms[commit], node.log.termAt(commit), order.join());
    };
    const { node, driver, receive } = follower({ ...wal, save }, {});
    let term = 2;
    const appendAfter = (index: number): void =>
      receive(MessageType.MsgApp, {
        term,
        index,
        logTerm: node.log.termAt(index)!,
        entries: entries(index + 1, index + 1, term),
      });
    const events = {
      append: () => appendAfter(node.log.end.index),
      overwrite: () => {
        term++;
        appendAfter(node.log.committed);
      },
      commit: () => {
        const { index, term: logTerm } = node.log.end;
        receive(MessageType.MsgApp, { term, index, logTerm, commit: index });
      },
      endSync: () => driver.isSyncing && endSync(),
      recordSnapshot: () => driver.recordSnapshot({ index: 1, term: 1, confState }, assert.ok),
      flushCommit: () => driver.flushCommit(),
    };
    for (const name of order) events[name]();
    while (driver.isSyncing) endSync();
  }
});

test('a received snapshot is saved, recorded and committed in that order, with no other write in between', () => {
  const { wal, records, endSync } = slowWal();
  let saved = (): void => {};
  const { driver, receive } = follower(wal, {
    snapshot: (_: Snapshot, done: () => void) => (saved = done),
    replaced: () => records.push('replaced'),
  });
  receive(MessageType.MsgSnap, {
    snapshot: { data: Buffer.from('{}'), metadata: { index: 200, term: 2, confState } },
  });
  driver.recordSnapshot({ index: 1, term: 1, confState }, (isDurable) => records.push(`own ${isDurable}`));
  const steps = [() => driver.flushCommit(), saved, endSync, endSync].map((step) => {
    step();
    return records.splice(0);
  });
  assert.deepEqual(steps, [[], ['snapshot 200'], ['[] commit 200'], ['replaced', 'own false']]);
});

test('the WAL is readable after any torn write of a snapshot and the entries after it', async () => {
  const root = testDirectory();
  const [directory, snapDirectory] = [join(root, 'wal'), join(root, 'snap')];
  const snapshot: Snapshot = { data: Buffer.from('{}'), metadata: { index: 200, term: 2, confState } };
  mkdirSync(snapDirectory);
  const snapshotter = new Snapshotter(nodeDisk, snapDirectory);
  const wal = Wal.create(nodeDisk, directory, Buffer.from('m'), { clock: systemClock, segmentBytes: 64_000 });
  wal.save({ term: 1, vote: 1n, commit: 20 }, entries(1, 20, 1));
  wal.sync();
  const before = wal.bytesWritten; // the log's record of the snapshot comes next
  await new Promise((replaced) =>
    follower(wal, {
      snapshot: ({ data, metadata }: Snapshot, done: () => void) =>
        snapshotter.savePartsAsync([data], metadata, done),
      replaced,
    }).receive(MessageType.MsgSnap, { snapshot }),
  );
  wal.save({ term: 2, vote: 0n, commit: 205 }, entries(201, 205, 2));
  wal.sync();
  const after = wal.bytesWritten;
  wal.close();
  const segment = join(directory, readdirSync(directory).find((name) => name.endsWith('.wal')) as string);
  const whole = readFileSync(segment);
  const begins = new Set<number>();
  for (let end = Math.ceil(before / SECTOR_BYTES) * SECTOR_BYTES; end < after; end += SECTOR_BYTES) {
    writeFileSync(segment, Buffer.concat([whole.subarray(0, end), Buffer.alloc(whole.length - end)]));
    const read = readLog(nodeDisk, directory, new Snapshotter(nodeDisk, snapDirectory), {
      clock: systemClock,
    });
    read.wal.close();
    begins.add(read.snapshot?.metadata.index ?? 0);
    // What is set aside as uncommitted is restored for the next truncation.
    if (read.snapshot === undefined) snapshotter.save(snapshot);
  }
  assert.deepEqual([...begins], [0, 200]);
  rmSync(root, { recursive: true, force: true });
});

test('the commit of a removal is sent at once, because applying it closes the connection', () => {
  const modes: string[] = [];
  const { wal, endSync } = slowWal();
  const { node, driver, receive } = follower(
    wal,
    {},
    { send: (_: unknown, mode: string) => modes.push(mode) },
  );
  node.campaign();
  driver.pump();
  endSync();
  receive(MessageType.MsgVoteResp, {});
  endSync();
  receive(MessageType.MsgAppResp, { index: 2 });
  assert.equal(modes.at(-1), 'after-answers');
  const removal = ConfChange.create({ type: ConfChangeType.ConfChangeRemoveNode, nodeID: 2n });
  node.propose([{ type: EntryType.EntryConfChange, data: ConfChange.encode(removal) }]);
  driver.pump();
  endSync();
  modes.length = 0;
  receive(MessageType.MsgAppResp, { index: 3 });
  assert.deepEqual(modes, ['now']);
});

test('the driver keeps one timer, replaces it only with an earlier one, and cancels it when it stops', () => {
  const { node, driver, clock } = follower({}, {});
  const effects = node.endTurn();
  let turns = 0;
  const wakeIn = (delayMs: number): number[] => {
    node.endTurn = () => {
      turns++;
      return { ...effects, wakeAtMs: clock.nowMs() + delayMs };
    };
    driver.pump();
    return [clock.timersSet, clock.pendingTimers];
  };
  assert.equal([Number.POSITIVE_INFINITY, 50, 50, 60, 40].map(wakeIn).join(' '), '0,0 1,1 1,1 1,1 2,1');
  clock.step(Number.POSITIVE_INFINITY);
  assert.deepEqual([turns, clock.nowMs(), clock.pendingTimers], [6, 1040, 1]);
  driver.stop();
  assert.equal(clock.pendingTimers, 0);
});

test('a sync and a write of the commit index are timed while they last', () => {
  const { wal, endSync } = slowWal();
  let resumed = 0;
  const { driver, clock, receive, append } = follower(wal, { resumed: () => resumed++ });
  for (const write of [append, () => driver.flushCommit()]) {
    write();
    clock.skip(30);
    assert.equal(driver.stalledMs(clock.nowMs()), 30);
    wal.lastSyncMs += 50;
    endSync();
    assert.equal(driver.stalledMs(clock.nowMs()), 0);
    receive(MessageType.MsgHeartbeat, { commit: 2 });
  }
  driver.flushCommit();
  assert.deepEqual([resumed, driver.isSyncing, driver.usualSyncMs > 0], [2, false, true]);
});

test('after any WAL call has failed, nothing is written or sent', () => {
  for (const method of ['save', 'flushAsync', 'appendSnapshot', 'syncAsync']) {
    const events: unknown[] = [];
    const { wal, endSync } = slowWal();
    const { driver, receive, append } = follower(
      wal,
      { failed: () => events.push('failed') },
      { send: () => events.push('sent') },
    );
    append();
    endSync();
    receive(MessageType.MsgHeartbeat, { commit: 2 });
    events.length = 0;
    Object.assign(wal, { [method]: () => assert.fail('EIO') });
    driver.flushCommit();
    if (driver.isSyncing) endSync();
    driver.recordSnapshot({ index: 2, term: 2, confState }, (isDurable) => events.push(isDurable));
    append();
    assert.deepEqual(events, ['failed', false], method);
  }
});
