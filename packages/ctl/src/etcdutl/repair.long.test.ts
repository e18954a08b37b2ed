import assert from 'node:assert/strict';
import fs, { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, join } from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { type Disk, DiskError, seededRandom } from '@quorate/base';
import { freePort, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { AlarmAction, AlarmRequest, AlarmType, AuthUserAddRequest } from '@quorate/proto';
import { readRecord } from '@quorate/server/internal';
import {
  backUp,
  type Contents,
  contentsOf,
  historyOf,
  overwrite,
  purge,
  put,
  repair,
  segmentsOf,
  spoil,
  storeOf,
  submit,
  takeSnapshot,
  withMember,
  writeAtRandom,
} from './testing/single-member.ts';

const ACCEPT = ['--accept-data-loss'];
const directory = testDirectory();
const original = join(directory, 'original');
let truth: Contents;
let early: { revision: number; backup: string; segments: number };

before(async () => {
  const revision = await withMember(original, async (member) => {
    await writeAtRandom(member, seededRandom(1), 90);
    await submit(
      member,
      'authUserAdd',
      AuthUserAddRequest.create({ name: 'root', hashedPassword: 'aGFzaA==' }),
    );
    await put(member, 'early', 'an early value');
    return member.revision();
  });
  early = { revision, backup: await backUp(original), segments: segmentsOf(original).length };
  const putLate = (from: number, to: number) =>
    withMember(original, async (member) => {
      // Every tenth value is stored in pieces.
      for (let at = from; at < to; at++)
        await put(member, `late-${at}`, `late value ${at};`.padEnd(at % 10 === 0 ? 9000 : 1000));
      truth = await contentsOf(member);
      return member.appliedIndex();
    });
  await takeSnapshot(original, await putLate(0, 80));
  await putLate(80, 100);
});
after(() => rmSync(directory, { recursive: true, force: true }));

/** By default, its WAL no longer has the early value. */
function copy(purged = early.segments, from = original): string {
  const dataDir = mkdtempSync(join(directory, 'data-'));
  cpSync(from, dataDir, { recursive: true, filter: (path) => !path.endsWith('reserve') });
  purge(dataDir, purged);
  return dataDir;
}

function filesOf(dataDir: string): [string, Buffer][] {
  const member = join(dataDir, 'member');
  return readdirSync(member, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(member, name)).isFile() && !/lock|\.tmp$/.test(name))
    .sort()
    .map((name) => [name, readFileSync(join(member, name))]);
}

async function assertComplete(dataDir: string, base: RegExp, args: string[] = []): Promise<void> {
  assert.match(await repair(dataDir, args), base);
  assert.equal(await repair(dataDir, args), '');
  assert.deepEqual(historyOf(dataDir), historyOf(original));
  assert.deepEqual(await withMember(dataDir, contentsOf), truth);
}

const segmentWith = (dataDir: string, text: string): string =>
  segmentsOf(dataDir).find((path) => readFileSync(path).includes(text)) as string;

test('an old store loses nothing with its meta pages and branches', async () => {
  const dataDir = copy();
  await withMember(dataDir, () => {});
  const file = readFileSync(storeOf(dataDir));
  const pageBytes = file.readUInt32LE(48);
  const other = copy(0, dataDir);
  overwrite(storeOf(dataDir), 0, Buffer.alloc(2 * pageBytes));
  for (let at = 0; at < file.length; at += pageBytes)
    if (file.readUInt16LE(at + 18) === 1) overwrite(storeOf(other), at, Buffer.alloc(pageBytes));
  for (const one of [dataDir, other]) await assertComplete(one, /readable pages/);
});

test('an old store gets a recent revision back from the WAL, and loses its CORRUPT alarm', async () => {
  const dataDir = copy();
  await withMember(dataDir, (member) =>
    submit(
      member,
      'alarm',
      AlarmRequest.create({
        action: AlarmAction.ACTIVATE,
        alarm: AlarmType.CORRUPT,
        memberID: member.memberId,
      }),
    ),
  );
  spoil(storeOf(dataDir), 'late value 50;');
  await assertComplete(dataDir, /readable pages/);
});

test('a loss is named, needs the flag, raises the revision and begins a history', async () => {
  const dataDir = copy();
  spoil(storeOf(dataDir), 'an early value');
  const files = filesOf(dataDir);
  await assert.rejects(repair(dataDir), /nothing was changed.*--accept-data-loss/);
  assert.deepEqual(filesOf(dataDir), files);
  assert.match(
    await repair(dataDir, ACCEPT),
    new RegExp(`in doubt: ${early.revision}\\. .*\n.*keys: "early"\\.\nRepaired`),
  );
  assert.deepEqual(filesOf(join(dataDir, 'before-recover-1')), files);
  assert.deepEqual(historyOf(dataDir)?.ancestors, [historyOf(original)?.id]);
  const revisions = await withMember(dataDir, ({ kv }) => [kv.revision, kv.compactRevision]);
  assert.deepEqual(revisions, [truth.revision + 1e9, truth.revision + 1e9]);
});

test('a backup replaces a missing store, or fills a hole if the WAL does not reach back to it', async () => {
  const [missing, holed] = [copy(early.segments - 1), copy()];
  rmSync(dirname(storeOf(missing)), { recursive: true });
  await assertComplete(missing, /from the backup/, [early.backup]);
  spoil(storeOf(holed), 'an early value');
  await assertComplete(holed, /readable pages/, [early.backup]);
});

test('a backup of another history is refused, and one without a history is not trusted', async () => {
  const dataDir = copy();
  const [foreign, unnamed] = [await backUp(dataDir, ['0123456789abcdef']), await backUp(dataDir, [])];
  truncateSync(storeOf(dataDir), 100);
  await assert.rejects(repair(dataDir, [foreign, ...ACCEPT]), /another cluster or history/);
  assert.match(await repair(dataDir, [unnamed, ...ACCEPT]), /INCOMPLETE.*no history ID/s);
});

test('a backup of a copy that went its own way is refused', async () => {
  const [dataDir, fork] = [copy(), copy()];
  for (const one of [dataDir, fork]) await withMember(one, (member) => put(member, 'home', one));
  spoil(storeOf(dataDir), 'an early value');
  await assert.rejects(repair(dataDir, [await backUp(fork), ...ACCEPT]), /another cluster or history/);
});

test('damage in the WAL costs nothing before the snapshot, and puts v2 data in doubt after it', async () => {
  const [old, recent] = [copy(0), copy(0)];
  spoil(segmentWith(old, 'an early value'), 'an early value');
  await assertComplete(old, /The log is damaged/);
  spoil(segmentWith(recent, 'late value 95;'), 'late value 95;');
  assert.match(
    await repair(recent, ACCEPT),
    /INCOMPLETE:\n- Any v2 writes in entries \d+.* are lost\.\nRepaired/,
  );
  assert.ok((await withMember(recent, contentsOf)).keys.has('late-95'));
});

/** Reads of that file fail at the sector with the offset, under any name. */
function breakSector(t: TestContext, path: string, offset: number): void {
  const [{ ino }, open] = [statSync(path), nodeDisk.open.bind(nodeDisk)];
  // The open descriptor keeps a new file from getting the same inode.
  const held = open(path, 'read');
  t.after(() => held.close());
  t.mock.method(nodeDisk, 'open', (name: string, mode: 'read') => {
    const file = open(name, mode);
    if (statSync(name).ino !== ino) return file;
    const read = file.read.bind(file);
    file.read = (into, start, length, position) => {
      if (position <= offset && offset < position + length) throw new DiskError('EIO', 'read', name);
      return read(into, start, length, position);
    };
    return file;
  });
}

test('an unreadable sector in the WAL or a snapshot file is damage, and the member names the repair', async (t) => {
  const [old, recent, snapshot] = [copy(0), copy(0), copy(0)];
  for (const [dataDir, text] of [
    [old, 'an early value'],
    [recent, 'late value 95;'],
  ] as const) {
    const path = segmentWith(dataDir, text);
    breakSector(t, path, readFileSync(path).indexOf(text));
  }
  const snapDir = join(snapshot, 'member', 'snap');
  breakSector(t, join(snapDir, readdirSync(snapDir).findLast((name) => name.endsWith('.snap')) as string), 0);
  for (const dataDir of [recent, snapshot])
    await assert.rejects(withMember(dataDir, contentsOf), /EIO.*etcdutl recover/);
  for (const dataDir of [old, snapshot]) await assertComplete(dataDir, /The log is damaged.*EIO/);
  await assert.rejects(repair(recent), /--accept-data-loss/);
  assert.match(
    await repair(recent, ACCEPT),
    /INCOMPLETE:\n- Any v2 writes in entries \d+.* are lost\.\nRepaired/,
  );
  assert.ok((await withMember(recent, contentsOf)).keys.has('late-95'));
});

test('an unreadable end of the WAL is not taken for its end, and is kept without hard links too', async (t) => {
  const dataDir = copy(0);
  const path = segmentsOf(dataDir).at(-1) as string;
  const bytes = readFileSync(path);
  const end = bytes.findLastIndex((byte) => byte !== 0);
  breakSector(t, path, end);
  const link = t.mock.method(fs, 'linkSync', () => assert.fail('EXDEV'));
  syncBuiltinESMExports();
  t.after(() => {
    link.mock.restore();
    syncBuiltinESMExports();
  });
  assert.match(await repair(dataDir, ACCEPT), /INCOMPLETE.*The end of the WAL is lost/s);
  const kept = readFileSync(segmentsOf(join(dataDir, 'before-recover-1')).at(-1) as string);
  const readableBytes = end - (end % 4096);
  assert.equal(kept.length, bytes.length);
  assert.deepEqual(kept.subarray(0, readableBytes), bytes.subarray(0, readableBytes));
});

test('a WAL that has lost its end is not complete, although it reads well', async () => {
  const dataDir = copy(0);
  for (const path of segmentsOf(dataDir).slice(-2)) rmSync(path);
  overwrite(storeOf(dataDir), 0, Buffer.alloc(512));
  assert.match(await repair(dataDir, ACCEPT), /INCOMPLETE.*The end of the WAL is lost/s);
  assert.ok((await withMember(dataDir, contentsOf)).keys.has('late-99'));
});

test('lost leases are reported with their keys, and a lost auth setting does not open the member', async () => {
  const dataDir = copy();
  spoil(storeOf(dataDir), 'authRevision');
  for (const id of truth.leases) spoil(storeOf(dataDir), Buffer.from(id, 'hex'));
  assert.match(await repair(dataDir, ACCEPT), /Authentication will be enabled.*lost their lease: "key-/s);
  const enabled = await withMember(
    dataDir,
    ({ backend }) => backend.get('auth', Buffer.from('authEnabled'))?.[0],
  );
  assert.equal(enabled, 1);
});

test('an empty WAL directory is refused, because its disk may not be mounted', async () => {
  await assert.rejects(repair(copy(1000), ACCEPT), /no usable WAL.*mounted/);
});

/** Fails every rename and removal of the member's own files after the first few. */
function failingDisk(dataDir: string, allowed: number): Disk {
  return new Proxy(nodeDisk, {
    get(disk, name: 'rename' | 'remove') {
      return (path: string, other: string) => {
        const isChange = ['rename', 'remove'].includes(name) && path.startsWith(join(dataDir, 'member'));
        if (isChange && allowed-- <= 0) throw new DiskError('ENOSPC', name, path);
        return disk[name](path, other);
      };
    },
  });
}

for (const kind of ['a complete repair', 'an incomplete repair', 'the repair of a voter with a learner']) {
  const [isComplete, hasLearner] = [kind.includes(' complete'), kind.includes('learner')];
  test(`${kind} that fails at any step keeps the files, and can be run again`, async () => {
    const damaged = copy(isComplete ? 0 : segmentsOf(original).length - 3);
    const learner = { peerURLs: [`http://127.0.0.1:${await freePort()}`], isLearner: true };
    if (hasLearner) await withMember(damaged, (member) => submit(member, 'memberAdd', learner));
    spoil(storeOf(damaged), 'an early value');
    let steps = 0;
    for (; ; steps++) {
      const dataDir = copy(0, damaged);
      const outcome = await repair(dataDir, ACCEPT, failingDisk(dataDir, steps)).catch(String);
      if (outcome.includes('Repaired')) break;
      assert.match(outcome, /ENOSPC|no space/i);
      if (steps > 0) await assert.rejects(withMember(dataDir, contentsOf), /was interrupted/);
      await repair(dataDir, ACCEPT);
      assert.deepEqual(filesOf(join(dataDir, 'before-recover-1')), filesOf(damaged));
      assert.equal(
        readRecord(nodeDisk, { memberDir: join(dataDir, 'member') }).formerPeers !== undefined,
        hasLearner,
      );
      const found = await withMember(dataDir, contentsOf);
      assert.deepEqual(
        [found.revision, found.keys.get('late-99'), found.v2],
        [truth.revision + (isComplete ? 0 : 1e9), truth.keys.get('late-99'), truth.v2],
      );
      assert.equal(historyOf(dataDir)?.ancestors.length, isComplete ? 0 : 1);
    }
    assert.ok(steps >= 3);
  });
}
