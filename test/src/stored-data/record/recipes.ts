// The keys that a release's client leaves for a queue and a schedule.
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { mock } from 'node:test';
import { eventually, until } from '@quorate/base/testing';
import type { EtcdClient } from '@quorate/client';
import type { TestMember } from '../../harness/member.ts';
import { type DeadLetterRecord, deadLettersOf, type RecipeRecord } from '../recipe-record.ts';
import type { Recorder } from './recorder.ts';

const HOUR_MS = 3_600_000;
/** The longest that a client accepts: 31 years. */
const MAX_DELAY_MS = 1e12;
/** The client's clock, so that its ticks and due times are in the past wherever the tests run. */
const PAST_MS = Date.parse('2021-01-01T00:00:00Z');
const onError = (): void => {};

async function useQueue(recorder: Recorder, etcd: EtcdClient): Promise<Omit<RecipeRecord, 'schedule'>> {
  const queue = etcd.queue('queue');
  const hasDelays = recorder.isSince('0.4');
  let deadLetters: DeadLetterRecord[] = [];
  if (hasDelays) {
    await queue.push('dead');
    const cause = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
    const fail = () => Promise.reject(new Error('failed', { cause }));
    const consumer = queue.consume(fail, { maxDeliveries: 1, onError });
    await eventually(
      'a dead letter',
      10_000,
      async () => (await queue.deadLetters.size()) === 1 || undefined,
    );
    await consumer.stop();
    deadLetters = await deadLettersOf(queue);
  }
  const jobs = [{ id: await queue.push('released'), value: 'released', deliveries: 2 }];
  await (await queue.take()).release();
  jobs.push({ id: await queue.push('ready'), value: 'ready', deliveries: 1 });
  if (hasDelays) {
    jobs.push({ id: await queue.push('due', { delayMs: HOUR_MS }), value: 'due', deliveries: 1 });
    await queue.push('not due', { delayMs: MAX_DELAY_MS });
  }
  return { size: await queue.size(), jobs, deadLetters };
}

/** Runs a tick after a long pause, which releases since 0.5 record as a gap. */
async function useSchedule(etcd: EtcdClient): Promise<RecipeRecord['schedule']> {
  await etcd.put('schedule/last', '2020-01-01T00:00:00.000Z');
  let lastTickMs = 0;
  const schedule = etcd.schedule(
    'schedule',
    '* * * * * *',
    ({ scheduledAt }) => (lastTickMs = scheduledAt.getTime()),
    { onError },
  );
  await until(() => lastTickMs > 0, 10_000);
  await schedule.stop();
  const [time = '', , ...gaps] = (await etcd.get('schedule/last'))?.split(' ') ?? [];
  assert.equal(Date.parse(time), lastTickMs);
  return { lastTickMs, gaps };
}

export async function useRecipes(recorder: Recorder, member: TestMember): Promise<void> {
  const client = (await recorder.load('dist/client.js')) as { EtcdClient: typeof EtcdClient };
  const { now } = Date;
  const offsetMs = PAST_MS - now();
  mock.method(Date, 'now', () => now() + offsetMs);
  // A schedule's leader stores its host's name.
  mock.method(os, 'hostname', () => 'host');
  syncBuiltinESMExports();
  const etcd = new client.EtcdClient({ endpoints: [member.clientURL] });
  try {
    const queue = await useQueue(recorder, etcd);
    recorder.expect('recipes', {
      ...queue,
      schedule: recorder.isSince('0.4') ? await useSchedule(etcd) : undefined,
    });
  } finally {
    await etcd.close();
    mock.restoreAll();
  }
  // The client's own leases would expire during a test.
  const { leases } = await member.call('lease/leases', {});
  for (const { ID } of leases as { ID: string }[])
    if (ID.length > 3) await member.call('lease/revoke', { ID });
}
