// What a single member of each release stored opens whole: this build serves what that release served.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { until } from '@quorate/base/testing';
import { EtcdClient, TicksSkippedError } from '@quorate/client';
import { services } from '@quorate/proto';
import { scanStoreFile } from '@quorate/storage';
import { archived, identityOf, run } from '../archive/tools.ts';
import { LAST_RELEASE } from '../harness/tools.ts';
import { storeFile } from '../storage/store-file.ts';
import { compactedKeys, contentsOf, ROOT, Session } from './contents.ts';
import { isSince, recordedSince } from './fixtures.ts';
import { deadLettersOf, type RecipeRecord } from './recipe-record.ts';
import { Unpacked } from './unpacked.ts';

const { KV } = services;

/** A false report of damage would stop a healthy member. */
async function assertUndamaged(dataDir: string): Promise<void> {
  assert.equal((await scanStoreFile(storeFile(dataDir), () => {})).freeListDamage, undefined);
  assert.match(await run('etcdutl', ['verify', `--data-dir=${dataDir}`]), /^OK: /);
}

async function continueQueue(etcd: EtcdClient, expected: RecipeRecord): Promise<void> {
  const queue = etcd.queue('queue');
  assert.equal(await queue.size(), expected.size);
  assert.deepEqual(await deadLettersOf(queue), expected.deadLetters);
  const take = async () => {
    const job = await queue.take({ timeoutMs: 30_000 });
    await job.ack();
    return { id: job.id, value: job.value, deliveries: job.deliveries };
  };
  const jobs = [];
  for (const _ of expected.jobs) jobs.push(await take());
  assert.deepEqual(new Set(jobs), new Set(expected.jobs));
  for (const { id, value } of expected.deadLetters) {
    assert.ok(await queue.deadLetters.retry(id));
    assert.deepEqual(await take(), { id, value, deliveries: 1 });
  }
  await assert.rejects(queue.take({ timeoutMs: 100 }), { name: 'TimeoutError' });
  assert.equal(await queue.size(), expected.size - jobs.length);
}

async function continueSchedule(
  etcd: EtcdClient,
  { lastTickMs, gaps }: NonNullable<RecipeRecord['schedule']>,
): Promise<void> {
  const ticks: number[] = [];
  const errors: unknown[] = [];
  const schedule = etcd.schedule(
    'schedule',
    '* * * * * *',
    ({ scheduledAt }) => ticks.push(scheduledAt.getTime()),
    {
      tickTimeoutMs: 60_000,
      onError: (error) => void errors.push(error),
    },
  );
  await until(() => ticks.length > 0, 30_000).finally(() => schedule.stop());
  const [skipped] = errors;
  assert.ok(skipped instanceof TicksSkippedError, String(skipped));
  assert.equal(skipped.first.getTime(), lastTickMs + 1000);
  const stored = (await etcd.get('schedule/last'))?.split(' ').slice(2);
  assert.deepEqual(stored?.slice(0, gaps.length + 1), [...gaps, `${lastTickMs}-${ticks[0]}`]);
}

test('every release from 0.1 to the last has a fixture', () => {
  const releases = recordedSince('0.1');
  assert.deepEqual(new Set(releases), new Set(releases.map((_, at) => `0.${at + 1}`)));
  assert.ok(releases.includes(LAST_RELEASE));
});

for (const release of recordedSince('0.1')) {
  describe(`the data of ${release}`, { concurrency: 3 }, () => {
    test('a directory left by a kill opens, and has the current format afterwards', async (t) => {
      const files = new Unpacked(t, release);
      await assertUndamaged(files.path('killed'));
      const member = await files.start('killed');
      await files.assertServes(member, 'killed');
      await member.end('SIGTERM');
      assert.match(await run('etcdutl', ['verify', `--data-dir=${member.dataDir}`]), /^OK: store format 3,/);
    });

    test('a compaction that a kill interrupted is finished', async (t) => {
      const files = new Unpacked(t, release);
      await assertUndamaged(files.path('compacting'));
      const member = await files.start('compacting');
      await member.child.prints('finished scheduled compaction');
      assert.ok((await compactedKeys(member)) > 0, 'the compaction was incomplete');
      await files.assertServes(member, 'compacting');
    });

    test('a stopped directory opens, and its queue and schedule continue', async (t) => {
      const files = new Unpacked(t, release);
      const printed = await run('etcdutl', ['hashkv', storeFile(files.path('stopped'))]);
      assert.match(printed, new RegExp(`^${files.expected('stopped').v3.hash},`));
      const member = await files.start('stopped');
      await files.assertServes(member, 'stopped');
      if (!isSince(release, '0.3')) return;
      const expected = files.expected<RecipeRecord>('recipes');
      await using etcd = new EtcdClient({ endpoints: [member.clientURL], ...ROOT });
      await continueQueue(etcd, expected);
      if (expected.schedule !== undefined) await continueSchedule(etcd, expected.schedule);
    });

    test('a damaged store is repaired from the WAL', async (t) => {
      const files = new Unpacked(t, release);
      writeFileSync(storeFile(files.path('stopped')), Buffer.alloc(512), { flag: 'r+' });
      assert.match(
        await run('etcdutl', ['recover', `--data-dir=${files.path('stopped')}`, '--yes']),
        /is complete/,
      );
      await files.assertServes(await files.start('stopped'), 'stopped');
    });

    test('a snapshot restores', async (t) => {
      const files = new Unpacked(t, release);
      const member = await files.member('new');
      await run('etcdutl', [
        'snapshot',
        'restore',
        files.path('snapshot.db'),
        '--bump-revision=0',
        ...identityOf(member),
      ]);
      await files.assertServes(await files.start('new'), 'restored');
    });

    test("a directory that it restored refuses the old member's WAL, and opens with an empty --wal-dir", async (t) => {
      const files = new Unpacked(t, release);
      const refusing = files.start('restored', `--wal-dir=${files.path('stopped/member/wal')}`);
      await assert.rejects(refusing, /belongs to another store/);
      mkdirSync(files.path('wal'));
      await files.assertServes(await files.start('restored', `--wal-dir=${files.path('wal')}`), 'restored');
    });

    if (!isSince(release, '0.3')) return;

    test('an archive restores, also after this build has continued it', async (t) => {
      const files = new Unpacked(t, release);
      const url = pathToFileURL(files.path('archive')).href;
      const { revision } = files.expected('stopped').v3;
      assert.match(await run('etcdutl', ['archive', 'verify', url]), new RegExp(`to revision ${revision} `));
      const restore = async (name: string) => {
        const identity = identityOf(await files.member(name));
        await run('etcdutl', ['archive', 'restore', url, '--bump-revision=0', ...identity]);
        return files.start(name);
      };
      await files.assertServes(await restore('first'), 'stopped');

      const member = await files.start('stopped', `--archive-url=${url}`);
      using session = await Session.open(member);
      await session.call(KV.Put, { key: 'history', value: 'after the upgrade' });
      await archived(url, session);
      const copy = await restore('second');
      assert.deepEqual(await contentsOf(copy, release), await contentsOf(member, release));
    });
  });
}

for (const [release, format] of [
  ['0.1', 1],
  ['0.10', 2],
] as const) {
  test(`etcdutl convert rewrites a store of format ${format}, and says when there was nothing to convert`, async (t) => {
    const files = new Unpacked(t, release);
    const convert = () => run('etcdutl', ['convert', `--data-dir=${files.path('killed')}`]);
    assert.equal((await convert()).trim(), `Converted the store from format ${format} to format 3`);
    assert.equal((await convert()).trim(), 'Rewrote the store, which already had format 3');
    await files.assertServes(await files.start('killed'), 'killed');
  });
}

test('a restore by 0.6, which did not record whether it had v2 data, opens without its .snap file', async (t) => {
  const files = new Unpacked(t, '0.6');
  const folder = files.path('restored/member/snap');
  const snapFiles = readdirSync(folder).filter((name) => name.endsWith('.snap'));
  assert.equal(snapFiles.length, 1);
  for (const name of snapFiles) rmSync(join(folder, name));
  const member = await files.start('restored');
  assert.deepEqual((await contentsOf(member, '0.6')).v3, files.expected('restored').v3);
});
