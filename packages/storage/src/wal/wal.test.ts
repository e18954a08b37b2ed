// The log on a real disk: what etcd's own log does, its errors, repair, and reading damaged files.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { beforeEach, type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Disk, DiskError, FatalError, seededRandom, systemClock } from '@quorate/base';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { type Entry, EntryType } from '@quorate/proto';
import { WalError, type WalErrorCode } from './errors.ts';
import type { WalContents, WalOptions, WalPosition } from './types.ts';
import { Wal } from './wal.ts';

const METADATA = Buffer.from('metadata');
const START: WalPosition = { index: 0, term: 0 };
const ROUNDS = 600;

let root = '';
let directory = '';
let warnings: string[] = [];
const options = (segmentBytes = 64_000): WalOptions => ({
  // Time stands still, so that a slow disk adds no warning. wal.syncs.test.ts covers that warning.
  clock: { ...systemClock, nowMs: () => 0 },
  segmentBytes,
  warn: (message) => warnings.push(message),
});

beforeEach((t) => {
  root = testDirectory(t as TestContext);
  directory = path.join(root, 'member', 'wal');
  warnings = [];
});

function entry(index: number, term = 1, size = 100): Entry {
  return { type: 0, term, index, data: Buffer.alloc(size, index) };
}

function entries(from: number, to: number, term = 1, size = 100): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => entry(from + at, term, size));
}

function code(expected: WalErrorCode): (error: unknown) => boolean {
  return (error) => {
    assert.ok(error instanceof WalError && error instanceof FatalError, String(error));
    assert.equal(error.code, expected, error.message);
    return true;
  };
}

function files(): string[] {
  return fs.readdirSync(directory).filter((name) => name.endsWith('.wal'));
}

/** A closed log of `count` entries of 100 bytes. */
function written(count: number, segmentBytes = 64_000): void {
  const wal = Wal.create(nodeDisk, directory, METADATA, options(segmentBytes));
  for (let index = 1; index <= count; index++) {
    wal.save({ term: 1, vote: 1n, commit: index - 1 }, [entry(index)]);
    if (index % 20 === 0) wal.saveSnapshot({ index: index - 1, term: 1 });
    wal.sync();
  }
  wal.close();
}

function reopened(from = START): ReturnType<typeof Wal.openAndRead> {
  return Wal.openAndRead(nodeDisk, directory, from, options());
}

test(
  'create makes a preallocated first segment, private to the user, and refuses to make a second log',
  needsUnix('file modes'),
  () => {
    const wal = Wal.create(nodeDisk, directory, METADATA, options());
    assert.deepEqual(files(), ['0000000000000000-0000000000000000.wal']);
    assert.equal(fs.statSync(path.join(directory, files()[0] as string)).size, 64_000);
    assert.equal(fs.statSync(directory).mode & 0o777, 0o700);
    assert.equal(fs.existsSync(`${directory}.tmp`), false);
    assert.throws(() => Wal.create(nodeDisk, directory, METADATA, options()), code('EXISTS'));
    wal.close();
  },
);

test(
  'create keeps the directory that it is given, what is in it and what is beside it',
  needsUnix('symbolic links'),
  () => {
    const real = `${directory}.tmp`;
    fs.mkdirSync(path.join(real, 'lost+found'), { recursive: true });
    fs.writeFileSync(path.join(real, 'precious'), 'x');
    fs.symlinkSync(real, directory);
    Wal.create(nodeDisk, directory, METADATA, options()).close();
    assert.ok(fs.lstatSync(directory).isSymbolicLink());
    assert.deepEqual(fs.readdirSync(real), [
      '0000000000000000-0000000000000000.wal',
      'lost+found',
      'precious',
    ]);
  },
);

test('entries that break the order of the log are refused before any is written', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 2, vote: 1n, commit: 0 }, entries(1, 3));
  assert.throws(() => wal.save(undefined, entries(5, 6)), /no gap/);
  assert.throws(() => wal.save(undefined, entries(0, 1)), /no gap/);
  assert.throws(() => wal.save(undefined, [...entries(4, 4), ...entries(6, 6)]), /consecutive/);
  assert.throws(() => wal.save(undefined, [...entries(4, 4, 2), ...entries(5, 5, 1)]), /never fall/);
  wal.close();
  assert.equal(Wal.read(nodeDisk, directory, START).entries.length, 3);
});

test('a reopened WAL has its entries, accepts more, and keeps an overwritten tail overwritten', () => {
  let wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 0xfedcba9876543210n, commit: 0 }, entries(1, 10));
  wal.save({ term: 2, vote: 2n, commit: 5 }, entries(8, 9, 2));
  wal.sync();
  assert.equal(wal.lastIndex, 9);
  wal.close();
  const again = reopened();
  wal = again.wal;
  assert.deepEqual(Buffer.from(again.contents.metadata), METADATA);
  assert.deepEqual(again.contents.hardState, { term: 2, vote: 2n, commit: 5 });
  assert.deepEqual(
    again.contents.entries.map((one) => [one.index, one.term]),
    [...entries(1, 7), ...entries(8, 9, 2)].map((one) => [one.index, one.term]),
  );
  wal.save(undefined, entries(10, 12, 2));
  wal.sync();
  wal.close();
  const { wal: third, contents } = reopened();
  assert.equal(contents.entries.length, 12);
  assert.deepEqual(contents.hardState, { term: 2, vote: 2n, commit: 5 });
  third.close();
});

test('segments are cut when full, repeat metadata and state, and chain their crc', async () => {
  written(300, 10_000);
  assert.ok(files().length >= 4, String(files()));
  const { wal, contents } = reopened();
  assert.equal(contents.entries.length, 300);
  assert.deepEqual(contents.entries[299]?.data.length, 100);
  wal.close();
  // Each segment but the last is cut to its length, and can be read by itself from a snapshot in it.
  const marks = Wal.validSnapshotEntries(nodeDisk, directory);
  assert.equal(marks[0]?.index, 0);
  assert.equal(marks[marks.length - 1]?.index, 299);
  for (const mark of marks) {
    const later = Wal.read(nodeDisk, directory, mark);
    assert.equal(later.entries[0]?.index ?? 301, mark.index + 1);
    assert.equal(later.hardState.commit, 299);
    Wal.verify(nodeDisk, directory, mark);
  }
});

test('the next segment is prepared ahead of time and taken by an asynchronous cut', async () => {
  // A preparation begins with an `open`, and ends with the sync of the whole file.
  let prepared: Promise<void> | undefined;
  const disk: Disk = Object.create(nodeDisk);
  disk.openAsync = (name, mode, done, priority) => {
    if (mode !== 'createNew') return nodeDisk.openAsync(name, mode, done, priority);
    prepared = new Promise((resolve) =>
      nodeDisk.openAsync(name, mode, (error, file) => {
        assert.ok(file, error);
        const dataSync = file.dataSyncAsync.bind(file);
        file.dataSyncAsync = (synced) =>
          dataSync((failure) => {
            if (file.size() === 2_000_000) resolve();
            synced(failure);
          });
        done(error, file);
      }),
    );
  };
  const wal = Wal.create(disk, directory, METADATA, { ...options(2_000_000), clock: systemClock });
  const sync = () =>
    new Promise<void>((resolve, reject) => wal.syncAsync((e) => (e ? reject(e) : resolve())));
  for (let round = 0; round < 30; round++) {
    wal.save({ term: 1, vote: 0n, commit: 1 }, [entry(round + 1, 1, 100_000)]);
    await sync();
    await prepared;
  }
  assert.equal(files().length, 2);
  assert.equal(wal.missedPreparations, 0);
  assert.ok(wal.lastSyncMs > 0);
  wal.close();
  const { contents, wal: again } = reopened();
  assert.equal(contents.entries.length, 30);
  again.close();
});

test('opening a WAL removes the files that the previous process had prepared', () => {
  written(50);
  for (const name of ['0.tmp', '1.tmp']) fs.writeFileSync(path.join(directory, name), 'zeros');
  reopened().wal.close();
  assert.ok(!fs.readdirSync(directory).some((name) => name.endsWith('.tmp')));
});

test('released segments are purged, oldest first, down to the number kept', async () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options(5_000));
  for (let index = 1; index <= 400; index++) {
    wal.save({ term: 1, vote: 1n, commit: index }, [entry(index)]);
    wal.sync();
  }
  const before = files();
  assert.deepEqual(wal.purge(5), [], 'nothing is released yet');
  wal.saveSnapshot({ index: 200, term: 1 });
  wal.releaseTo(200);
  const gone = wal.purge(5);
  assert.ok(gone.length > 2);
  for (let wait = 0; wait < 500 && files().length > before.length - gone.length; wait++) {
    await sleep(2);
  }
  assert.deepEqual(files(), before.slice(gone.length));
  wal.close();
  const { contents, wal: again } = reopened({ index: 200, term: 1 });
  assert.equal(contents.entries.length, 200);
  assert.equal(contents.entries[0]?.index, 201);
  again.close();
  assert.throws(() => Wal.open(nodeDisk, directory, { index: 1, term: 1 }, options()), code('NOT_FOUND'));
});

test('a snapshot not in the log, or of another term, is refused', () => {
  written(50);
  assert.throws(() => reopened({ index: 7, term: 1 }), code('SNAPSHOT_NOT_FOUND'));
  assert.throws(() => reopened({ index: 19, term: 3 }), code('SNAPSHOT_MISMATCH'));
  assert.throws(() => Wal.verify(nodeDisk, directory, { index: 7, term: 1 }), code('SNAPSHOT_NOT_FOUND'));
  const { contents, wal } = reopened({ index: 19, term: 1 });
  assert.equal(contents.entries[0]?.index, 20);
  wal.close();
});

test('snapshots beyond the committed index are not valid; their configuration is kept', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  const confState = {
    voters: [1n, 0xfedcba9876543210n],
    learners: [3n],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  wal.save({ term: 1, vote: 0n, commit: 5 }, entries(1, 10));
  wal.saveSnapshot({ index: 5, term: 1, confState });
  wal.saveSnapshot({ index: 8, term: 1 });
  wal.close();
  assert.deepEqual(Wal.validSnapshotEntries(nodeDisk, directory), [
    { index: 0, term: 0 },
    { index: 5, term: 1, confState },
  ]);
  const { contents, wal: again } = reopened({ index: 5, term: 1 });
  assert.deepEqual(contents.confState, confState);
  again.close();
});

test('entries that a snapshot of a leader took the place of are not read as if they had been committed', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 1n, commit: 3 }, entries(1, 9));
  wal.saveSnapshot({ index: 3, term: 1 });
  // Entries 4 to 9 were never committed; those of term 2 came with the snapshot.
  wal.saveSnapshot({ index: 7, term: 2 });
  wal.save({ term: 2, vote: 0n, commit: 7 }, entries(8, 10, 2));
  wal.close();
  for (const from of [START, { index: 3, term: 1 }])
    assert.throws(() => reopened(from), code('SLICE_OUT_OF_RANGE'));
  const { wal: again, contents } = reopened({ index: 7, term: 2 });
  assert.deepEqual(contents.entries, entries(8, 10, 2));
  again.close();
});

test('entries behind a snapshot that were overwritten before it was taken do not come back', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 1n, commit: 89 }, entries(1, 100));
  wal.save({ term: 2, vote: 2n, commit: 95 }, entries(90, 95, 2));
  wal.saveSnapshot({ index: 95, term: 2 });
  wal.close();
  const { wal: again, contents } = reopened({ index: 95, term: 2 });
  assert.deepEqual(contents.entries, []);
  again.save(undefined, entries(96, 97, 2));
  again.close();
  const { wal: last, contents: more } = reopened({ index: 95, term: 2 });
  assert.deepEqual(more.entries, entries(96, 97, 2));
  last.close();
});

test('a snapshot of a leader in the place of entries that were never committed takes those behind it along', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 1n, commit: 3 }, entries(1, 9));
  wal.appendSnapshot({ index: 7, term: 2 });
  wal.save({ term: 2, vote: 0n, commit: 7 }, []);
  wal.close();
  const { wal: again, contents } = reopened({ index: 7, term: 2 });
  assert.deepEqual(contents.entries, []);
  // The same snapshot once more, of a store fetched anew, leaves what has come behind it.
  again.save({ term: 2, vote: 0n, commit: 8 }, entries(8, 9, 2));
  again.saveSnapshot({ index: 7, term: 2 });
  again.close();
  const { wal: last, contents: more } = reopened({ index: 7, term: 2 });
  assert.deepEqual(more.entries, entries(8, 9, 2));
  last.close();
});

test('a log that is closed while its segment is being cut leaves the directory to the next one', async () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 1n, commit: 1 }, entries(1, 100, 1, 700));
  const ended = new Promise((resolve) => wal.syncAsync(resolve));
  wal.close();
  assert.throws(() => reopened(), /in use/);
  await wal.unlocked();
  const { wal: next, contents } = reopened();
  assert.equal(contents.entries.length, 100);
  next.save(undefined, entries(101, 102));
  next.sync();
  assert.match(String(await ended), /closed/);
  next.close();
  const { wal: last, contents: more } = reopened();
  assert.equal(more.entries.length, 102);
  last.close();
});

test('a snapshot that was recorded and not taken over asks nothing of the entries written since', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 1n, commit: 3 }, entries(1, 3));
  wal.saveSnapshot({ index: 7, term: 2 }); // the process ended here
  wal.save({ term: 3, vote: 1n, commit: 9 }, entries(4, 9, 3));
  wal.close();
  const { wal: again, contents } = reopened();
  assert.deepEqual(contents.entries, [...entries(1, 3), ...entries(4, 9, 3)]);
  again.close();
});

test('entries after a gap are an error', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  wal.save({ term: 1, vote: 0n, commit: 1 }, [entry(1)]);
  // The snapshot explains the gap only to a reader that starts from it.
  wal.appendSnapshot({ index: 4, term: 1, confState: undefined });
  wal.save(undefined, [entry(5)]);
  wal.close();
  assert.throws(() => reopened(), code('SLICE_OUT_OF_RANGE'));
});

test('a missing segment, and segments of two logs in one directory, are found out', () => {
  written(300, 10_000);
  const names = files();
  fs.renameSync(path.join(directory, names[1] as string), path.join(root, 'away'));
  assert.throws(() => reopened(), code('CORRUPT'));
  fs.renameSync(path.join(root, 'away'), path.join(directory, names[1] as string));
  reopened().wal.close();

  const other = path.join(root, 'other');
  const foreign = Wal.create(nodeDisk, other, Buffer.from('another member'), options());
  foreign.close();
  // Same sequence, so it fits the row; only its metadata and crc do not.
  const last = names[names.length - 1] as string;
  fs.copyFileSync(path.join(other, '0000000000000000-0000000000000000.wal'), path.join(directory, last));
  assert.throws(() => reopened(), code('CORRUPT'));
});

test('a torn tail is told apart from corruption, repaired with a warning, and a copy is kept', () => {
  written(50);
  const file = path.join(directory, files()[0] as string);
  const whole = fs.readFileSync(file);
  const end = endOfRecords(whole);
  const tail = Buffer.from(whole);
  // A record of 2000 bytes of which the last sectors were never written.
  tail.writeUInt32LE(2000, end);
  tail.fill(7, end + 8, end + 700);
  fs.writeFileSync(file, tail);
  assert.throws(() => Wal.read(nodeDisk, directory, START), code('TORN_TAIL'));
  assert.equal(Wal.validSnapshotEntries(nodeDisk, directory).length, 3);
  const { wal, contents } = reopened();
  assert.equal(contents.entries.length, 50);
  assert.equal(warnings.length, 1);
  assert.deepEqual(fs.readFileSync(`${file}.broken`), tail);
  wal.save(undefined, [entry(51)]);
  wal.close();
  const again = reopened();
  assert.equal(again.contents.entries.length, 51);
  again.wal.close();
  assert.equal(Wal.repair(nodeDisk, directory), false);
});

test('a file cut short within its last record is repaired, one cut short before is not', () => {
  written(300, 10_000);
  const names = files();
  const last = path.join(directory, names[names.length - 1] as string);
  fs.truncateSync(last, endOfRecords(fs.readFileSync(last)) - 3);
  const { wal, contents } = reopened();
  assert.ok(contents.entries.length >= 299);
  wal.close();
  const middle = path.join(directory, names[1] as string);
  fs.truncateSync(middle, fs.statSync(middle).size - 3);
  assert.throws(() => reopened(), code('CORRUPT'));
});

test('the copy of a torn tail does not take the last room on the disk', () => {
  written(10);
  const file = path.join(directory, files()[0] as string);
  fs.truncateSync(file, Wal.read(nodeDisk, directory, START).entries.length * 100);
  const disk: Disk = Object.create(nodeDisk);
  disk.space = () => ({ freeBytes: 1000, totalBytes: 1_000_000 });
  Wal.openAndRead(disk, directory, START, options()).wal.close();
  assert.ok(!fs.existsSync(`${file}.broken`));
  assert.equal(warnings.length, 2);
});

test('a torn tail is repaired though no copy can be made, a quota being used up for example', () => {
  written(10);
  const file = path.join(directory, files()[0] as string);
  fs.truncateSync(file, Wal.read(nodeDisk, directory, START).entries.length * 100);
  const disk: Disk = Object.create(nodeDisk);
  disk.open = (name, mode) => {
    const opened = nodeDisk.open(name, mode);
    if (!name.endsWith('.broken')) return opened;
    opened.write = () => {
      throw new DiskError('EDQUOT', 'write', name);
    };
    return opened;
  };
  Wal.openAndRead(disk, directory, START, options()).wal.close();
  assert.ok(!fs.existsSync(`${file}.broken`));
});

test('remains of a torn write behind the end are wiped before new records are written', () => {
  written(50);
  const file = path.join(directory, files()[0] as string);
  const end = endOfRecords(fs.readFileSync(file));
  const fd = fs.openSync(file, 'r+');
  fs.writeSync(fd, Buffer.alloc(3000, 1), 0, 3000, end + 512);
  fs.closeSync(fd);
  const { wal } = reopened();
  assert.equal(
    fs
      .readFileSync(file)
      .subarray(end)
      .every((byte) => byte === 0),
    true,
  );
  wal.close();
});

test('a flipped bit in a whole record is corruption, with file and offset', () => {
  written(50);
  const file = path.join(directory, files()[0] as string);
  const bytes = fs.readFileSync(file);
  bytes[2000] = (bytes[2000] as number) ^ 1;
  fs.writeFileSync(file, bytes);
  assert.throws(
    () => reopened(),
    (error) =>
      code('CORRUPT')(error) &&
      path.normalize((error as WalError).file ?? '') === file &&
      ((error as WalError).offset ?? -1) > 1500,
  );
  assert.throws(() => Wal.repair(nodeDisk, directory), code('CORRUPT'));
});

test('damage to the type of a record, which no sum is made of, does not pass', () => {
  const wal = Wal.create(nodeDisk, directory, METADATA, options());
  const founding = [1, 2, 3].map((index) => ({ ...entry(index), type: EntryType.EntryConfChange }));
  wal.save({ term: 1, vote: 0n, commit: 3 }, founding);
  wal.save({ term: 2, vote: 0n, commit: 3 }, []);
  wal.save({ term: 3, vote: 7n, commit: 4 }, [entry(4, 2), entry(5, 3)]);
  wal.saveSnapshot({ index: 4, term: 2 });
  wal.save({ term: 3, vote: 7n, commit: 5 }, []);
  wal.sync();
  wal.close();
  const file = path.join(directory, files()[0] as string);
  const before = fs.readFileSync(file);
  const read = (): WalContents => {
    const { wal: opened, contents } = reopened();
    opened.close();
    return contents;
  };
  const contents = read();
  const missed: string[] = [];
  for (let at = 0; before.readUInt32LE(at) > 0; at += (before.readUInt32LE(at) + 15) & ~7) {
    for (let bit = 0; bit < 8; bit++) {
      const damaged = Buffer.from(before);
      const type = at + 9;
      damaged[type] = (damaged[type] as number) ^ (1 << bit);
      fs.writeFileSync(file, damaged);
      try {
        assert.deepEqual(read(), contents);
      } catch (error) {
        if (!(error instanceof WalError)) missed.push(`record of type ${before[type]} at ${at}, bit ${bit}`);
      }
    }
  }
  assert.deepEqual(missed, []);
});

test(
  'a process that has the log keeps others out, and lets go when it is killed',
  needsUnix('signals'),
  () => {
    const held = Wal.create(nodeDisk, directory, METADATA, options());
    held.save(undefined, [entry(1)]);
    held.sync();
    const base = import.meta.resolve('@quorate/base');
    const script = (body: string): string =>
      `import { systemClock } from ${JSON.stringify(base)};
     import { nodeDisk } from ${JSON.stringify(import.meta.resolve('@quorate/host'))};
     import { Wal } from ${JSON.stringify(import.meta.resolve('./wal.js'))};
     const open = () => Wal.openAndRead(nodeDisk, ${JSON.stringify(directory)}, { index: 0, term: 0 }, { clock: systemClock });
     ${body}`;
    const run = (body: string) =>
      spawnSync(process.execPath, ['--input-type=module', '-e', script(body)], { encoding: 'utf8' });
    const refused = run(`try { open(); } catch (e) { console.log(e.code, e.message); }`);
    assert.match(refused.stdout, /DISK .*in use by another process/, refused.stderr);
    assert.throws(() => Wal.open(nodeDisk, directory, START, options()), /in use/);
    held.close();
    const killed = run(`open(); process.kill(process.pid, 'SIGKILL');`);
    assert.equal(killed.signal, 'SIGKILL', killed.stderr);
    const { contents, wal } = reopened();
    assert.equal(contents.entries.length, 1);
    wal.close();
  },
);

test('a failed operation poisons the log: reported once, refused ever after, also off the loop', async () => {
  let failing = false;
  const disk = Object.create(nodeDisk) as typeof nodeDisk;
  disk.open = (at, mode) => {
    const file = nodeDisk.open(at, mode);
    const wrapped = Object.create(file) as typeof file;
    for (const name of ['read', 'write', 'writeAsync', 'truncate', 'size', 'close'] as const) {
      Object.defineProperty(wrapped, name, {
        value: (file[name] as (...a: unknown[]) => unknown).bind(file),
      });
    }
    wrapped.dataSync = () => {
      if (failing) throw new DiskError('EIO', 'fdatasync', at);
      file.dataSync();
    };
    wrapped.writeWithin = (write, waitMs, late) => {
      if (!failing) return file.writeWithin(write, waitMs, late);
      setImmediate(late, new DiskError('EIO', 'fdatasync', at));
      return false;
    };
    return wrapped;
  };
  const wal = Wal.create(disk, directory, METADATA, options());
  wal.save(undefined, [entry(1)]);
  failing = true;
  const failure = await new Promise((resolve) => wal.syncAsync(resolve));
  assert.ok(code('DISK')(failure));
  failing = false;
  assert.throws(() => wal.save(undefined, [entry(2)]), code('POISONED'));
  assert.throws(() => wal.sync(), code('POISONED'));
  assert.throws(() => wal.appendSnapshot({ index: 1, term: 1 }), code('POISONED'));
  wal.close();
});

test('mutated files are read or refused cleanly', () => {
  written(120, 4_000);
  const names = files();
  const originals = names.map((name) => fs.readFileSync(path.join(directory, name)));
  const whole = Wal.read(nodeDisk, directory, START);
  const random = seededRandom(11);
  const outcomes = new Map<string, number>();
  for (let round = 0; round < ROUNDS; round++) {
    const at = random.nextBelow(names.length);
    const bytes = Buffer.from(originals[at] as Buffer);
    const end = endOfRecords(bytes);
    let size = bytes.length;
    for (let change = random.nextBelow(3) + 1; change > 0; change--) {
      const position = random.nextBelow(end);
      const kind = random.nextBelow(6);
      if (kind === 0) bytes[position] = random.nextBelow(256);
      else if (kind === 1) bytes.fill(0, position, Math.min(bytes.length, position + random.nextBelow(1200)));
      else if (kind === 2) random.fill(bytes.subarray(position, position + random.nextBelow(64)));
      else if (kind === 3) size = position;
      else if (kind === 4) bytes.copyWithin(position, random.nextBelow(end), end);
      else bytes[position] = (bytes[position] as number) ^ (1 << random.nextBelow(8));
    }
    const file = path.join(directory, names[at] as string);
    fs.writeFileSync(file, bytes.subarray(0, size));
    const attempt = (read: () => WalContents | undefined): void => {
      let outcome = 'read';
      try {
        // What is accepted is a beginning of what was written.
        read()?.entries.forEach((one, place) => {
          assert.deepEqual([one.index, one.term], [whole.entries[place]?.index, whole.entries[place]?.term]);
          assert.equal(Buffer.compare(one.data, whole.entries[place]?.data as Uint8Array), 0);
        });
      } catch (error) {
        if (!(error instanceof WalError)) throw error;
        outcome = error.code;
      }
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    };
    attempt(() => Wal.read(nodeDisk, directory, START));
    attempt(() => {
      Wal.validSnapshotEntries(nodeDisk, directory);
      return undefined;
    });
    attempt(() => {
      Wal.verify(nodeDisk, directory, START);
      return undefined;
    });
    fs.writeFileSync(file, originals[at] as Buffer);
  }
  assert.ok((outcomes.get('CORRUPT') ?? 0) > ROUNDS / 2, JSON.stringify([...outcomes]));
});

/** Offset behind the last record. */
function endOfRecords(bytes: Buffer): number {
  let at = 0;
  while (at + 8 <= bytes.length) {
    const length = bytes.readUInt32LE(at);
    if (length === 0) break;
    const next = at + 8 + length + ((bytes[at + 7] as number) & 7);
    if (next > bytes.length) break;
    at = next;
  }
  return at;
}
