// The witness's stores on real S3 servers, and under writers in several processes.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { openWitnessStore, parseWitnessUrl, type WitnessStore } from '@quorate/server/internal';
import { CREDENTIALS, MINIO, startS3, WEED } from '../archive/s3-server.ts';
import { scratch } from '../archive/tools.ts';
import type { Child } from '../harness/child.ts';
import { eventually } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { roundsOr } from '../harness/settings.ts';
import { missing } from '../harness/tools.ts';
import { checkWitnessStore, textOf } from './store-suite.ts';

const KILLS = 5;
const WRITER = fileURLToPath(new URL('racing-writer.js', import.meta.url));

test('a directory has one winner for each version while processes race and are killed', async (t) => {
  const url = pathToFileURL(scratch(t)).href;
  const store = openWitnessStore(parseWitnessUrl(url));
  t.after(() => store.close());
  assert.ok(await store.write('counter', Buffer.from('0'), undefined));
  const start = (): Child => launch(t, process.execPath, [WRITER, url]);
  const linesOf = ({ stdout }: Child): string[] => stdout.split('\n').slice(0, -1);
  const writers = [start(), start(), start()];
  for (let at = 0; at < KILLS; at++) {
    const goal = writers.flatMap(linesOf).length + 10;
    await writers[at]!.waitFor('ten more writes', () => writers.flatMap(linesOf).length >= goal);
    await writers[at]!.kill();
    if (at < KILLS - 1) writers.push(start());
  }
  await Promise.all(writers.map((writer) => writer.kill()));
  const values = writers.flatMap(linesOf).map(Number);
  assert.ok(values.every(Number.isInteger), 'no read found the counter missing or damaged');
  assert.equal(new Set(values).size, values.length, 'no two writers succeeded on the same version');
  assert.ok(Number.parseInt((await textOf(store, 'counter'))?.text ?? '', 10) >= Math.max(...values));
});

// SeaweedFS makes each loser of a race wait about a second for its lock.
for (const [kind, program, races] of [
  ['SeaweedFS', WEED, 2],
  ['MinIO', MINIO, 40],
] as const) {
  test(`the S3 store complies on ${kind}`, { skip: missing(program) }, async (t) => {
    Object.assign(process.env, CREDENTIALS);
    const s3 = await startS3(kind, { isVersioned: false });
    t.after(() => s3.stop());
    const url = s3.url('a b+c&d/é', 'direct');
    const open = (): WitnessStore => openWitnessStore(parseWitnessUrl(url));
    // Just after its start, SeaweedFS can take longer for a write than the store's deadline.
    await eventually(`${kind} to accept a write`, 120_000, () =>
      open().write(randomUUID(), Buffer.alloc(1), undefined),
    );
    await checkWitnessStore(open, roundsOr(races));

    const read = (url: string, variables = {}): Promise<unknown> =>
      openWitnessStore(parseWitnessUrl(url), { ...CREDENTIALS, ...variables }).read('record');
    await assert.rejects(read(url, { AWS_SECRET_ACCESS_KEY: 'wrong' }), /check the S3 credentials/);
    await assert.rejects(read(url.replace('//bucket', '//absent')), /create the bucket absent/);
  });
}
