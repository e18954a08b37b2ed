import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seal, unseal } from '../format/envelope.ts';
import { HeadFile } from '../format/heads.ts';
import { parseObjectName } from '../format/names.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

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
