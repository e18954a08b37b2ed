// The member's record on a disk that loses power, and that orders background operations at will.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { DiskError, makeDirectoryDurable, readWholeFile, seededRandom, utf8Bytes } from '@quorate/base';
import { crc32c, writeFileDurably } from '@quorate/host';
import {
  type MemberRecord,
  migrateRecord,
  readRecord,
  updateRecord,
  updateRecordInBackground,
} from '@quorate/server/internal';
import { SimDisk } from './sim-disk.ts';

const place = { memberDir: '/data/member' };
const ID = '0123456789abcdef';
const at = { index: 7, term: 2 };
const history = { kind: 'recovered', origin: ID, id: ID, ancestors: [], beganMs: 5 } as const;
const position = { historyId: ID, predecessor: '', last: at, lastWrite: at, peers: ['a'], contents: 'c' };
const point = { ...at, revision: 3, fingerprint: 4, wallMs: 5 };
const witness = { history: ID, directory: '1 2 3', verifiedUrl: 'hash', appliedIndex: 7 };
const floor = { ...at, revision: 3 };

const json = (value: unknown): string => `${JSON.stringify(value)}\n`;
const checksumOf = (value: unknown): number => crc32c(utf8Bytes(JSON.stringify(value)));

function sealed(text: string): Uint8Array {
  const bytes = Buffer.from(`${text}....`);
  bytes.writeUInt32LE(crc32c(utf8Bytes(text)) >>> 0, text.length);
  return bytes;
}

const storedHistory = { memberId: 'ffffffffffffffff', clusterId: '9', history, originIndex: 3 };
const starts = [
  { index: 1, term: 1 },
  { ...at, fingerprint: 99 },
];
/** As 0.10 wrote them. */
const FILES: Readonly<Record<string, string | Uint8Array>> = {
  history: `quorate-history 1\n${json(storedHistory)}${checksumOf(storedHistory)}\n`,
  terms: `${ID} ${checksumOf(starts)}\n${json(starts)}`,
  superseded: 'refused\nstop them, delete /old place/member/superseded and start\n',
  'catch-up': '12\n',
  home: '1 2 3\na,b\n',
  forced: 'refused\n',
  'recovered-from': json(position),
  'recovery-points': json([{ historyId: ID, predecessor: '', last: at }]),
  'former-peers': 'a\nb',
  'go-disputes': 'ab\n',
  witness: json({
    ...witness,
    registration: { id: 'r', index: 4, pair: ['1', '2'] },
    peerAlone: { holder: { id: '2', sinceMs: 6 }, floor },
  }),
  'archive-point': sealed(`quorate-archive 1 archive-point\n${JSON.stringify(point)}`),
  recovering: json({ copy: 'before-recover-1', from: '', revision: 8 }),
  'refill.json': json({
    memberId: '1',
    clusterId: '9',
    others: [{ id: '2', urls: ['b'], isSource: true }],
    isDamaged: true,
  }),
};
const MIGRATED: Required<MemberRecord> = {
  history: { memberId: 2n ** 64n - 1n, clusterId: 9n, history, originIndex: 3 },
  hasRun: true,
  terms: { historyId: ID, starts: '1,1, 7,2,99' },
  refusal: {
    reason: 'refused',
    message: 'stop them, run "etcdutl record --data-dir /data --clear refusal" and start',
  },
  catchUp: 12,
  home: { directory: '1 2 3', peerURLs: ['a', 'b'] },
  forced: 'refused',
  recoveredFrom: position,
  recoveryPoints: [{ historyId: ID, predecessor: '', last: at }],
  formerPeers: ['a', 'b'],
  goDisputes: [0xabn],
  witness: {
    ...witness,
    registration: { id: 'r', index: 4, pair: [1n, 2n] },
    peerAlone: { holder: { id: 2n, sinceMs: 6 }, floor },
  },
  archivePoint: point,
  recovering: { copy: 'before-recover-1', from: '', revision: 8 },
  resync: { memberId: 1n, clusterId: 9n, others: [{ id: 2n, urls: ['b'], isSource: true }], isDamaged: true },
};

function write(disk: SimDisk, files: typeof FILES): SimDisk {
  for (const [name, data] of Object.entries(files))
    writeFileDurably(disk, `${place.memberDir}/${name}`, [typeof data === 'string' ? utf8Bytes(data) : data]);
  return disk;
}

function diskWith(files: typeof FILES, seed = 1): SimDisk {
  const disk = new SimDisk({ random: seededRandom(seed) });
  makeDirectoryDurable(disk, place.memberDir);
  return write(disk, files);
}

const defined = (record: MemberRecord): MemberRecord =>
  Object.fromEntries(Object.entries(record).filter(([, value]) => value !== undefined));

const textOf = (disk: SimDisk, name: string): string | undefined =>
  disk.stat(`${place.memberDir}/${name}`) && String(disk.peek(`${place.memberDir}/${name}`, 0, 4096));

test('the files of 0.10 are read without a change', () => {
  const disk = diskWith(FILES);
  const before = disk.operations;
  assert.deepEqual(readRecord(disk, place), MIGRATED);
  assert.equal(disk.operations, before);
});

for (const hasHistory of [true, false]) {
  test(`a power cut at any step of the migration loses no field, ${hasHistory ? 'with' : 'without'} a history`, () => {
    const { history: _, ...others } = FILES;
    const files = hasHistory ? FILES : others;
    const expected = defined({ ...MIGRATED, ...(!hasHistory && { history: undefined }) });
    for (let step = 1, isWhole = false; !isWhole; step++) {
      for (const [seed, loss] of (
        ['lose-all', 'keep-all', 'random', 'random', 'random'] as const
      ).entries()) {
        const disk = diskWith(files, 10 * step + seed);
        disk.crashAt = disk.operations + step;
        try {
          migrateRecord(disk, place);
        } catch (error) {
          if (!disk.crashed) throw error;
        }
        isWhole = !disk.crashed;
        assert.ok(!isWhole || step > 20);
        disk.reboot(loss);
        assert.deepEqual(defined(readRecord(disk, place)), expected, `step ${step}`);
        if (textOf(disk, 'history')?.startsWith('quorate-history 2\n') !== true) {
          // 0.10 can still run here, so it must find all of its files, and what it changes must count.
          for (const [name, data] of Object.entries(files))
            assert.equal(textOf(disk, name), String(Buffer.from(data)));
          assert.equal(readRecord(write(disk, { 'catch-up': '13\n' }), place).catchUp, 13);
          write(disk, { 'catch-up': '12\n' });
        }
        migrateRecord(disk, place);
        disk.reboot('lose-all');
        assert.deepEqual(readRecord(disk, place), expected, `step ${step}`);
        assert.deepEqual(disk.list(place.memberDir), ['history', 'record', 'refill.json']);
      }
    }
  });
}

test('a damaged file of 0.10 keeps its meaning', () => {
  const { recovering: _, 'refill.json': __, ...others } = FILES;
  const record = readRecord(
    diskWith(Object.fromEntries(Object.keys(others).map((name) => [name, '?']))),
    place,
  );
  assert.deepEqual(
    [record.refusal?.reason, record.catchUp, record.forced, record.hasRun],
    ['superseded', 0, 'acted', true],
  );
  assert.deepEqual([record.history, record.terms, record.witness, record.archivePoint].filter(Boolean), []);
  for (const name of ['recovering', 'refill.json'])
    assert.throws(() => readRecord(diskWith({ [name]: '?' }), place), { trouble: 'damaged log' });
});

/** Reads of the file fail until it is replaced or deleted. */
function makeUnreadable(disk: SimDisk, name: string, code: 'EIO' | 'EACCES' = 'EIO'): SimDisk {
  const [open, rename] = [disk.open.bind(disk), disk.rename.bind(disk)];
  let bad: string | undefined = `${place.memberDir}/${name}`;
  disk.open = (path, mode) => {
    if (path === bad) throw new DiskError(code, code === 'EIO' ? 'read' : 'open', path);
    return open(path, mode);
  };
  disk.rename = (from, to) => {
    rename(from, to);
    if (to === bad) bad = undefined;
  };
  return disk;
}

test('a file that 0.10 did without when it was unreadable costs only its own field', () => {
  const fields = { terms: 'terms', 'go-disputes': 'goDisputes', 'archive-point': 'archivePoint' };
  for (const [name, field] of Object.entries(fields)) {
    for (const code of ['EIO', 'EACCES'] as const) {
      const disk = makeUnreadable(diskWith(FILES), name, code);
      migrateRecord(disk, place);
      assert.deepEqual(readRecord(disk, place), defined({ ...MIGRATED, [field]: undefined }));
    }
  }
});

test('a bad sector in another file of 0.10 stops the start, and the error names that file', () => {
  for (const name of ['history', 'superseded', 'catch-up']) {
    const disk = makeUnreadable(diskWith(FILES), name);
    assert.throws(() => readRecord(disk, place), new RegExp(`member/${name} is damaged`));
  }
});

test('a guard with a bad sector is written again, and the record stays in force', () => {
  for (const name of ['history', 'refill.json']) {
    const disk = diskWith(FILES);
    migrateRecord(disk, place);
    const guard = textOf(disk, name);
    migrateRecord(makeUnreadable(disk, name), place);
    assert.deepEqual(readRecord(disk, place), MIGRATED);
    assert.equal(String(Buffer.from(readWholeFile(disk, `${place.memberDir}/${name}`))), guard);
  }
});

test('no flipped bit changes a field, and a newer format is refused and left unchanged', () => {
  const disk = diskWith({ 'catch-up': '12\n' });
  migrateRecord(disk, place);
  const text = textOf(disk, 'record') as string;
  for (let bit = 0; bit < 8 * text.length; bit++) {
    const flip = (): void => disk.rot(`${place.memberDir}/record`, bit >> 3, 1 << (bit % 8));
    flip();
    assert.throws(() => readRecord(disk, place), /is damaged.*--reset|has format \d/);
    flip();
  }
  const newer = text.replace('record 1', 'record 2');
  write(disk, { record: newer });
  assert.throws(() => updateRecord(disk, place, { catchUp: 1 }), /has format 2.*reads format 1/);
  assert.equal(textOf(disk, 'record'), newer);
});

test("synchronous and background writers keep each other's changes, and the later change of a field wins", async () => {
  for (let steps = 0, isOver = false; !isOver; steps++) {
    for (const submitsFirst of [false, true]) {
      const disk = diskWith({ 'catch-up': '1\n' }, steps);
      migrateRecord(disk, place);
      let isWritten = false;
      void Promise.all([
        updateRecordInBackground(disk, place, { catchUp: undefined, hasRun: true }),
        updateRecordInBackground(disk, place, { goDisputes: [2n] }),
      ]).then(() => (isWritten = true));
      const run = async (count: number, check = (): void => {}): Promise<void> => {
        for (let done = 0; done < count && !isWritten; done++) {
          await turn();
          disk.complete(1);
          check();
        }
      };
      await run(steps);
      isOver = isWritten;
      // The background write submits its next operation before or after the synchronous one.
      if (submitsFirst) await turn();
      updateRecord(disk, place, { catchUp: 5, forced: 'acted' });
      const expectSynchronous = (): void =>
        assert.partialDeepStrictEqual(readRecord(disk, place), { catchUp: 5, forced: 'acted' });
      await run(100, expectSynchronous);
      assert.ok(isWritten);
      disk.reboot('lose-all');
      assert.deepEqual(readRecord(disk, place), {
        catchUp: 5,
        hasRun: true,
        goDisputes: [2n],
        forced: 'acted',
      });
    }
  }
});

test('the background writes of a process that has exited do not hold up the next one', async () => {
  const disk = diskWith({});
  migrateRecord(disk, place);
  void updateRecordInBackground(disk, place, { catchUp: 1 });
  await turn();
  disk.endProcess();
  void updateRecordInBackground(disk, place, { hasRun: true });
  for (let step = 0; step < 10; step++) await turn().then(() => disk.complete());
  assert.deepEqual(readRecord(disk, place), { hasRun: true });
});
