// The WAL against an array of entries. Segments hold a few records and steps move an index by two at most, so snapshots,
// truncations and segment boundaries often share an index. sim-disk-wal.test.ts covers a power loss inside an operation.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import type { Entry, HardState } from '@quorate/proto';
import { Wal } from '@quorate/storage';
import { SimDisk } from './sim-disk.ts';

const DIRECTORY = 'member/wal';
const textOf = (entries: readonly Entry[]): string =>
  entries.map(({ index, term, data }) => `${index}/${term}/${data[0]}`).join(' ');

function run(seed: number, trace: string[]): void {
  const random = seededRandom(seed);
  const between = (low: number, high: number): number => low + random.nextBelow(high - low + 1);
  const disk = new SimDisk({ random });
  const options = { clock: new FakeClock({ defersAsTimers: true }), segmentBytes: 64 << (seed % 4) };
  let wal = Wal.create(disk, DIRECTORY, Buffer.from('member'), options);
  let log: Entry[] = [];
  let state: HardState = { term: 1, vote: 0n, commit: 0 };
  /** Those from which the log must be readable. */
  let snapshots = [{ index: 0, term: 0 }];
  const newest = () => snapshots.at(-1)!;
  const lastIndex = (): number => log.at(-1)?.index ?? newest().index;
  const after = (index: number): Entry[] => log.filter((entry) => entry.index > index);
  const entryAt = (index: number): Entry => ({
    type: 0,
    index,
    term: state.term,
    data: Uint8Array.of(trace.length),
  });

  function append(first = lastIndex() + 1): void {
    const entries = [first, first + 1].slice(0, between(1, 2)).map(entryAt);
    log = [...log.filter(({ index }) => index < first), ...entries];
    wal.save(undefined, entries);
  }

  function vote(): void {
    state = { ...state, term: state.term + 1, vote: BigInt(between(0, 2)) };
    wal.save(state, []);
  }

  function overwrite(): void {
    vote();
    append(between(state.commit, lastIndex()) + 1);
  }

  function commit(): void {
    state = { ...state, commit: Math.min(state.commit + between(1, 2), lastIndex()) };
    wal.save(state, []);
  }

  function snapshot(): void {
    const entry = after(newest().index)[between(0, 1)];
    if (entry === undefined || entry.index > state.commit) return;
    snapshots.push({ index: entry.index, term: entry.term });
    wal.appendSnapshot(newest());
  }

  /** A new leader's snapshot replaces the whole log, whether it lies before, at or after its end. */
  function install(): void {
    vote();
    snapshots = [{ index: between(state.commit + 1, lastIndex() + 2), term: state.term }];
    log = [];
    state = { ...state, commit: newest().index };
    wal.saveSnapshot(newest());
    wal.save(state, []);
  }

  /** The power fails before the commit index makes a leader's snapshot valid. The member then catches up by entries. */
  function abandonInstall(): void {
    vote();
    const index = between(state.commit + 1, lastIndex() + 2);
    wal.saveSnapshot({ index, term: state.term });
    losePower();
    append(between(state.commit + 1, Math.min(index, lastIndex() + 1)));
    while (lastIndex() < index) append();
    while (state.commit < index) commit();
  }

  function restartAt(): void {
    snapshot();
    snapshots = [newest()];
    wal.restartAt(newest(), state, after(newest().index));
  }

  function purge(): void {
    snapshots = snapshots.slice(between(0, snapshots.length - 1));
    wal.releaseTo(snapshots[0]!.index);
    wal.purge(between(1, 3));
  }

  function reopen(): void {
    append();
    wal.close();
    losePower();
  }

  function losePower(): void {
    disk.reboot('lose-all');
    wal = Wal.openAndRead(disk, DIRECTORY, snapshots[between(0, snapshots.length - 1)]!, options).wal;
  }

  const steps = [
    append,
    append,
    overwrite,
    overwrite,
    commit,
    commit,
    snapshot,
    snapshot,
    install,
    abandonInstall,
    restartAt,
    purge,
    purge,
    reopen,
    losePower,
  ];
  vote();
  wal.sync();
  for (let count = 0; count < 30; count++) {
    const step = steps[random.nextBelow(steps.length)]!;
    step();
    trace.push(`${step.name}: snapshot ${newest().index}, commit ${state.commit}, log ${textOf(log)}`);
    if (between(0, 1) === 0) wal.sync();
    else wal.syncAsync(assert.ifError);
    do disk.complete();
    while (options.clock.step(options.clock.nowMs()));
    assert.ok(Wal.validSnapshotEntries(disk, DIRECTORY).some(({ index }) => index === newest().index));
    for (const from of snapshots) {
      const { entries, hardState, laterSnapshots } = Wal.read(disk, DIRECTORY, from);
      assert.equal(textOf(entries), textOf(after(from.index)));
      assert.deepEqual(hardState, state);
      assert.equal(laterSnapshots?.length, snapshots.filter(({ index }) => index > from.index).length);
    }
  }
}

test('from every snapshot that is not released, the WAL reads as the log that was saved', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const trace: string[] = [];
    try {
      run(seed, trace);
    } catch (cause) {
      throw new Error(`seed ${seed}:\n${trace.join('\n')}\n${cause}`, { cause });
    }
  }
});
