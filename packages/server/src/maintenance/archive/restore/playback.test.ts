import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { EntryType } from '@quorate/raft';
import { ArchiveError } from '../archive-error.ts';
import { seal, unseal } from '../format/envelope.ts';
import { HeadFile } from '../format/heads.ts';
import {
  baseObjectName,
  baseStem,
  type LogObject,
  logName,
  parseObjectName,
  spanFolder,
} from '../format/names.ts';
import { decodeLogBody, RECORD_HEADER_BYTES, readRecords, writeRecord } from '../format/records.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { ArchiveReader } from './archive-reader.ts';
import type { Decrypt } from './decryption.ts';
import { planRestore } from './plan.ts';
import { Playback } from './playback.ts';

async function archived(retentionMs = 0, skippedEntries = 0): Promise<FakeCluster> {
  const cluster = new FakeCluster();
  cluster.retentionMs = retentionMs;
  for (let count = 0; count < skippedEntries; count++) cluster.write();
  cluster.texts = [];
  cluster.start(1n);
  await cluster.run(12);
  await cluster.settle();
  return cluster;
}

test('every revision and every time restores exactly', async () => {
  const cluster = await archived(16_000);
  const startMs = cluster.wallMs() - 17_000;
  for (let revision = 2; revision <= cluster.texts.length; revision++) {
    const expected = cluster.texts.slice(0, revision);
    assert.deepEqual(await cluster.restore({ kind: 'revision', revision }), expected);
    assert.deepEqual(
      await cluster.restore({ kind: 'time', wallMs: startMs + (revision - 1) * 500 - 1 }),
      expected,
    );
  }
  await assert.rejects(cluster.restore({ kind: 'time', wallMs: startMs - 1 }), /before the archive begins/);
  await assert.rejects(cluster.restore({ kind: 'time', wallMs: startMs + 1e9 }), /in the future/);
});

test('a bad log object is named with the last restorable point, wherever it is', async () => {
  const cluster = await archived();
  const foreign = await archived(0, 1);
  const { objects } = cluster;
  const logs = cluster.names(/log-/);
  for (const [at, name] of logs.entries()) {
    const good = objects.get(name)!;
    const revision =
      at === 0
        ? parseObjectName(cluster.names(/manifest/)[0]!)!.index
        : parseObjectName(logs[at - 1]!)!.index;
    if (parseObjectName(name)!.index <= revision) continue;
    const other = foreign.names(/log-/)[at]!;
    const faults = {
      missing: undefined,
      empty: new Uint8Array(0),
      truncated: good.subarray(0, -1),
      flipped: good.map((byte, offset) => (offset === good.length - 6 ? byte ^ 1 : byte)),
      reordered: objects.get(logs.at(at - 1)!),
      foreign: foreign.objects.get(other),
      forked: seal(name, [unseal(other, foreign.objects.get(other)!)]),
      newer: Buffer.from(`quorate-archive 2 ${name}\n`),
    };
    for (const [fault, bytes] of Object.entries(faults)) {
      if (bytes === undefined) objects.delete(name);
      else objects.set(name, bytes);
      const named = name.slice(0, name.indexOf('log-') + 20);
      await assert.rejects(
        cluster.restore(),
        new RegExp(`${named}.*last restorable point is revision ${revision} `),
        fault,
      );
      assert.deepEqual(
        await cluster.restore({ kind: 'revision', revision }),
        cluster.texts.slice(0, revision),
      );
    }
    objects.set(name, good);
  }
});

test('a damaged base is replaced by an earlier one and the log, or else named', async () => {
  const cluster = await archived(16_000);
  const [first, ...later] = cluster.names(/part-000002/);
  assert.ok(later.length > 0);
  for (const name of later) cluster.objects.delete(name);
  assert.deepEqual(await cluster.restore(), cluster.texts);
  cluster.objects.delete(first!);
  await assert.rejects(cluster.restore(), new RegExp(`${first} is missing`));
});

test('a span that another member began at the last entry does not hide the complete one', async () => {
  const cluster = await archived();
  const store = new MemoryStore(cluster.objects);
  const folder = cluster.names(/^heads/)[0]!.slice('heads/'.length);
  const { point } = (await new HeadFile(store, folder).read())!;
  await new HeadFile(store, folder.replace('000001', '000002')).write({
    point: { ...point, wallMs: point.wallMs + 5 },
    uploader: 2n,
  });
  assert.deepEqual(await cluster.restore(), cluster.texts);
});

test('without its head, the newest state is refused and revisions still restore', async () => {
  const cluster = await archived();
  cluster.objects.delete(cluster.names(/^heads/)[0]!);
  await assert.rejects(cluster.restore(), /heads.* is missing.*last restorable point is revision 25 /);
  assert.deepEqual(await cluster.restore({ kind: 'revision', revision: 25 }), cluster.texts);
});

test('neither an outage nor a missing key passes for a bad base, and a replay must reach the archived revisions', async () => {
  const cluster = await archived(16_000);
  const reader = await ArchiveReader.open(new MemoryStore(cluster.objects));
  const plan = planRestore(reader.spans, { kind: 'newest' }, cluster.wallMs());
  for (const error of [
    new Error('own'),
    ...(['UNAVAILABLE', 'KEY', 'DAMAGED'] as const).map((code) => new ArchiveError(code, code)),
  ]) {
    const onBadBase = mock.fn();
    await assert.rejects(
      Playback.open(reader, plan, { onBadBase, load: () => Promise.reject(error) }),
      /KEY|DAMAGED/.test(error.message) ? /no restorable point/ : error,
    );
    assert.equal(onBadBase.mock.callCount(), error.message === 'DAMAGED' ? plan.bases.length - 1 : 0);
  }
  const state = { revision: 1, apply() {}, drain: mock.fn(async () => {}) };
  const playback = await Playback.open(
    reader,
    { ...plan, bases: plan.bases.slice(-1) },
    { onBadBase() {}, load: async () => state },
  );
  await assert.rejects(playback.advance(plan), /in the cluster, but to 1 in the replay/);
  assert.equal(state.drain.mock.callCount(), 1);
});

test('an encrypted object tells a missing or wrong key from damage', async () => {
  const store = new MemoryStore(new Map([['a.age', seal('a.age', [Buffer.from('body')]).reverse()]]));
  const read = async (decrypt?: Decrypt) => (await ArchiveReader.open(store, decrypt)).read('a.age');
  assert.equal(String(await read(async (bytes) => bytes.toReversed())), 'body');
  await assert.rejects(read(), { code: 'KEY' });
  await assert.rejects(
    read(async () => assert.fail('no identity matched')),
    { code: 'KEY' },
  );
  await assert.rejects(
    read(async () => assert.fail('invalid tag')),
    { code: 'DAMAGED' },
  );
});

test('a head or a log with a valid checksum is still refused if it is malformed', async () => {
  const point = { index: 1, term: 1, revision: 0, fingerprint: 0, wallMs: 0 };
  const read = (fields: object) => {
    const object = seal('heads/a', [Buffer.from(JSON.stringify({ point, uploader: 'a', ...fields }))]);
    return new HeadFile(new MemoryStore(new Map([['heads/a', object]])), 'a').read();
  };
  assert.equal((await read({}))?.uploader, 10n);
  const points = [{ index: -1 }, { term: 0.5 }, { wallMs: '2030' }, { wallMs: 1e30 }].map((fields) => ({
    point: { ...point, ...fields },
  }));
  for (const fields of [
    ...points,
    { uploader: 'A' },
    { uploader: 1 },
    { object: 1 },
    { recipients: 1 },
    { ancestors: 'a' },
    { ancestors: [1] },
  ])
    await assert.rejects(read(fields), /malformed/);

  const record = {
    index: 5,
    type: EntryType.EntryConfChange,
    term: 0x010203040506,
    revision: 0x060504030201,
    wallMs: 7,
    data: Buffer.alloc(0),
  };
  const body = Buffer.alloc(4 + RECORD_HEADER_BYTES + 1, 0xff);
  const end = writeRecord(body, 4, record, record.revision, record.wallMs);
  const decode = (length: number, index: number) =>
    readRecords(decodeLogBody(body.subarray(0, length), { name: '', firstIndex: 5, index } as LogObject));
  assert.deepEqual(decode(end, 5), [record]);
  for (const [length, index] of [
    [end + 1, 5],
    [end, 6],
    [4, 4],
  ] as const)
    assert.throws(() => decode(length, index), /malformed/);
});

test('a reader follows a head into the generations after the one that it knew', async () => {
  const store = new MemoryStore(new Map());
  for (const index of [0, 1, 2]) {
    const point = { index, term: 1, revision: 0, fingerprint: 0, wallMs: 0 };
    await new HeadFile(store, 'a', index).write({ point, uploader: 1n });
  }
  assert.equal((await new HeadFile(store, 'a').read())?.point.index, 2);
});

test('an earlier span without a head is left out only if it has no base either', async () => {
  const [earlier, later] = [1, 2].map((number) => spanFolder(number, 0, 7n, 'a')) as [string, string];
  const mark = { index: 2, revision: 2, wallMs: 0 };
  const base = (folder: string) => baseObjectName(baseStem(folder, mark, 1n, 0), 'manifest', 0);
  const foldersWith = async (name: string): Promise<string[]> => {
    const store = new MemoryStore(new Map([name, base(later)].map((one) => [one, Buffer.alloc(0)])));
    return (await ArchiveReader.open(store)).spans.map(({ folder }) => folder);
  };
  assert.deepEqual(await foldersWith(base(earlier)), [earlier, later]);
  assert.deepEqual(await foldersWith(logName(earlier, 2, mark, 1)), [later]);
});
