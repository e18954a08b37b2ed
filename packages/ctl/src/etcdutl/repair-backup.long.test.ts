// What a repair takes from a backup that the WAL does not continue, or that has another history ID.

import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { commitSeed, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { AuthUserAddRequest, CompactionRequest, DeleteRangeRequest } from '@quorate/proto';
import { editRecord, findRestoreTarget, restoreSnapshot } from '@quorate/recovery';
import type { Member } from '@quorate/server/internal';
import { readHistory, updateRecord } from '@quorate/server/internal';
import { foundCluster, rewriteStore, scanStoreFile } from '@quorate/storage';
import { terminal } from './terminal.ts';
import {
  backUp,
  type Contents,
  contentsOf,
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

const SEED = commitSeed();
const ROUNDS = Number(process.env['TEST_ROUNDS'] ?? 6);
const ACCEPT = '--accept-data-loss';
const directory = testDirectory();
const original = join(directory, 'original');
const observer = { ...terminal, info: () => {}, warn: () => {} };
let backup: string;

const pathOf = (flag: string): string => flag.slice('--backup='.length);
const remove = (member: Member, key: string) =>
  submit(member, 'deleteRange', DeleteRangeRequest.create({ key: Buffer.from(key) }));
const addUser = (member: Member, name: string) =>
  submit(member, 'authUserAdd', AuthUserAddRequest.create({ name, hashedPassword: 'aGFzaA==' }));

before(async () => {
  await withMember(original, async (member) => {
    await addUser(member, 'operator');
    await writeAtRandom(member, seededRandom(SEED), 120);
    for (let at = 0; at < 120; at++) await put(member, `old-${at}`, `old value ${at};`);
  });
  backup = await backUp(original);
});
after(() => rmSync(directory, { recursive: true, force: true }));

function copy(from = original): string {
  const dataDir = mkdtempSync(join(directory, 'data-'));
  cpSync(from, dataDir, { recursive: true, filter: (path) => !path.endsWith('reserve') });
  return dataDir;
}

/** The member outlives the part of its WAL that has the change. */
async function outlive(dataDir: string, change: (member: Member) => unknown): Promise<Contents> {
  const { segments, index, truth } = await withMember(dataDir, async (member) => {
    await change(member);
    const segments = segmentsOf(dataDir).length;
    for (let at = 0; at < 150; at++) await put(member, `late-${at}`, `late value ${at};`.padEnd(600));
    return { segments, index: member.appliedIndex(), truth: await contentsOf(member) };
  });
  await takeSnapshot(dataDir, index);
  purge(dataDir, segments);
  return truth;
}

/** A member that has compacted after the change. Neither its WAL nor a free page shows what that has removed. */
async function aged(
  change: (member: Member) => unknown = () => {},
  dataDir = copy(),
): Promise<[string, Contents]> {
  const truth = await outlive(dataDir, async (member) => {
    await change(member);
    await put(member, 'marker', 'before the compaction');
    await submit(
      member,
      'compaction',
      CompactionRequest.create({ revision: member.revision(), physical: true }),
    );
  });
  const scan = await scanStoreFile(storeOf(dataDir), () => {});
  await rewriteStore(dirname(storeOf(dataDir)), scan);
  return [dataDir, truth];
}

async function restored(from: string, bump: number): Promise<string> {
  const dataDir = mkdtempSync(join(directory, 'restored-'));
  await restoreSnapshot(pathOf(from), {
    observer,
    bump,
    cluster: foundCluster(new Map([['default', ['http://localhost:2380']]]), 'etcd-cluster', 'default'),
    target: findRestoreTarget(dataDir, ''),
    skipHashCheck: false,
    skipDamagedRevisions: false,
    recoverCommand: String,
  });
  return dataDir;
}

const writeMore = (dataDir: string): Promise<Contents> =>
  withMember(dataDir, async (member) => {
    await remove(member, 'old-1');
    await writeAtRandom(member, seededRandom(SEED + 1), 2);
    await put(member, 'new', dataDir);
    return contentsOf(member);
  });

async function assertComplete(dataDir: string, truth: Contents, ...args: string[]): Promise<void> {
  assert.match(await repair(dataDir, [...args, ACCEPT]), /the backup.*is complete/s);
  assert.deepEqual(await withMember(dataDir, contentsOf), truth);
}

const liveKeys = ({ keys }: Contents) => new Map([...keys].filter(([, { record }]) => record));
const namedIn = (report: string, text: string): string[] =>
  JSON.parse(`[${new RegExp(`${text} the backup.* since: (.*)\\.`).exec(report)?.[1] ?? ''}]`);

test('compacted revisions come back if the count proves them, also together with users and a revision of the WAL', async () => {
  const [dataDir, truth] = await aged((member) => put(member, 'old-51', 'changed'));
  for (const text of ['old value 50;', 'old value 52;']) spoil(storeOf(dataDir), text);
  const worse = copy(dataDir);
  for (const text of ['late value 140;', 'operator']) spoil(storeOf(worse), text);
  for (const one of [dataDir, worse]) await assertComplete(one, truth, backup);
});

test('a deleted key does not come back, and every key that cannot be told from it is named', async () => {
  const [dataDir] = await aged((member) => remove(member, 'old-51'));
  const lost = Array.from({ length: 110 }, (_, at) => at);
  for (const at of lost) if (at !== 51) spoil(storeOf(dataDir), `old value ${at};`);
  const report = await repair(dataDir, [backup, ACCEPT]);
  assert.deepEqual(namedIn(report, 'not taken from'), lost.map((at) => `old-${at}`).sort());
  assert.ok(!(await withMember(dataDir, contentsOf)).keys.has('old-51'));
});

test('a count proves nothing if a lost record may be newer than the backup', async () => {
  const [dataDir] = await aged(async (member) => {
    await put(member, 'old-119', 'a changed value');
    await addUser(member, 'another');
  });
  for (const text of ['a changed value', 'operator']) spoil(storeOf(dataDir), text);
  const report = await repair(dataDir, [backup, ACCEPT]);
  assert.deepEqual(namedIn(report, 'not taken from'), ['old-119']);
  assert.match(report, /Users may be missing/);
});

test('a backup from after the compaction proves its revisions, and a key whose delete is lost is named', async () => {
  const [dataDir] = await aged((member) => remove(member, 'old-51'));
  const later = await backUp(dataDir);
  const truth = await outlive(dataDir, (member) => remove(member, 'old-50'));
  const worse = copy(dataDir);
  spoil(storeOf(dataDir), 'old value 50;');
  await assertComplete(dataDir, truth, later);
  spoil(storeOf(worse), 'old-50');
  assert.deepEqual(namedIn(await repair(worse, [later, ACCEPT]), 'as in'), ['old-50']);
});

test('the keys of lost leases get them from the backup', async () => {
  const [dataDir, truth] = await aged();
  for (const id of truth.leases) spoil(storeOf(dataDir), Buffer.from(id, 'hex'));
  assert.doesNotMatch(await repair(dataDir, [backup, ACCEPT]), /lost their lease/);
  assert.notDeepEqual((await withMember(dataDir, contentsOf)).leases, []);
});

test(`whichever pages are lost, no key of the backup goes or returns unnamed (TEST_SEED=${SEED})`, async (t) => {
  const random = seededRandom(SEED + 2);
  const saved = liveKeys(await withMember(copy(), contentsOf));
  const [whole, truth] = await aged((member) => writeAtRandom(member, random, 60));
  const file = readFileSync(storeOf(whole));
  const pageBytes = file.readUInt32LE(48);
  const pages = [
    ...new Set(
      [...file.toString('latin1').matchAll(/(key|old)-\d/g)].map(({ index }) => index - (index % pageBytes)),
    ),
  ];
  let complete = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const dataDir = copy(whole);
    for (let at = 0; at <= round % 3; at++)
      overwrite(storeOf(dataDir), pages[random.nextBelow(pages.length)] as number, Buffer.alloc(pageBytes));
    const report = await repair(dataDir, [backup, ACCEPT]);
    const found = await withMember(dataDir, contentsOf);
    if (!report.includes('INCOMPLETE')) {
      assert.deepEqual(found, truth, report);
      complete++;
    }
    for (const key of saved.keys()) {
      const record = found.keys.get(key)?.record;
      if (record !== truth.keys.get(key)?.record)
        assert.ok(namedIn(report, record ? 'as in' : 'not taken from').includes(key), `${key}: ${report}`);
    }
  }
  t.diagnostic(`${complete} of ${ROUNDS} repairs were complete`);
});

test('the file from which the member was restored replaces its store, with any bump', async () => {
  for (const [file, bump] of [
    [await backUp(original, []), 0],
    [backup, 1000],
    [backup, 4321],
  ] as const) {
    const dataDir = await restored(file, bump);
    const truth = await writeMore(dataDir);
    rmSync(storeOf(dataDir));
    const hint = bump === 4321 ? [`--bump-revision=${bump}`] : [];
    if (hint.length > 0) await assert.rejects(repair(dataDir, [file, ACCEPT]), /pass the --bump-revision/);
    await assertComplete(dataDir, truth, file, ...hint);
  }
});

test('without that file, the report says that the restored keys and authentication are lost', async () => {
  const dataDir = await restored(backup, 0);
  await writeMore(dataDir);
  rmSync(storeOf(dataDir));
  assert.match(await repair(dataDir, [ACCEPT]), /ALL KEYS.*restored.*AUTHENTICATION WILL BE DISABLED/s);
});

test('that file fills a hole long after the restore, and another backup of its source is refused', async () => {
  const [young, source] = [await restored(backup, 4321), copy()];
  const [old, truth] = await aged(undefined, copy(young));
  spoil(storeOf(old), 'old value 50;');
  await assertComplete(old, truth, backup);
  await writeMore(source);
  rmSync(storeOf(young));
  await assert.rejects(repair(young, [await backUp(source), ACCEPT]), /another cluster or history/);
});

test('an imported database has no hash, and is trusted only where the import left it', async () => {
  const [dataDir, truth] = await aged();
  const imported = join(dataDir, 'member/snap/db.go-etcd-backup');
  cpSync(pathOf(await backUp(original, [])), imported);
  truncateSync(imported, statSync(imported).size - 32);
  spoil(storeOf(dataDir), 'old value 50;');
  const other = copy(dataDir);
  await assertComplete(dataDir, truth, `--backup=${imported}`);
  assert.match(
    await repair(other, [`--backup=${imported}`, ACCEPT]),
    /INCOMPLETE:\n.*nothing proves.*\nRepaired/,
  );
  assert.deepEqual(liveKeys(await withMember(other, contentsOf)), liveKeys(truth));
});

test('a damaged record, once it is reset, leaves the right backups usable, also after the member has adopted a new ID', async () => {
  const damaged = await restored(backup, 0);
  await writeMore(damaged);
  const own = await backUp(damaged);
  const truth = await writeMore(damaged);
  const adopted = copy(damaged);
  const stored = readHistory(nodeDisk, join(adopted, 'member'));
  assert.ok(stored);
  const id = '0123456789abcdef';
  updateRecord(
    nodeDisk,
    { memberDir: join(adopted, 'member') },
    {
      history: {
        ...stored,
        originIndex: 0,
        history: { kind: 'adopted', id, origin: id, ancestors: [], beganMs: 1 },
      },
    },
  );
  writeFileSync(join(damaged, 'member/record'), '');
  editRecord(damaged, { clear: [], reset: true }, terminal);
  for (const from of [damaged, adopted])
    for (const file of [backup, own]) {
      const dataDir = copy(from);
      rmSync(storeOf(dataDir));
      assert.match(await repair(dataDir, [file, ACCEPT]), /INCOMPLETE:\n.*nothing proves.*\nRepaired/);
      assert.deepEqual(liveKeys(await withMember(dataDir, contentsOf)), liveKeys(truth));
    }
});
