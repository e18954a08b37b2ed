// Watchers fill a small heap, and then all get an event or lose their permission at once, while their clients do not read.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { services } from '@quorate/proto';
import type { GrpcChannel } from '@quorate/wire';
import type { TestMember } from '../harness/member.ts';
import { call, grow, keyOf, type Pile, piles, start, TIMEOUT_MS, watchOn } from './piles.ts';

const { Auth, KV, Lease, Watch } = services;

async function fill(member: TestMember, key: (number: number) => Buffer, rangeEnd?: Buffer) {
  const streams: ReturnType<GrpcChannel['stream']>[] = [];
  let watchers = 0;
  const pile: Pile = (channel) => {
    streams.unshift(channel.stream(Watch.Watch.path));
    const add = watchOn(streams[0]!, key, rangeEnd);
    return (number) => add(number).then(() => watchers++);
  };
  assert.match(String((await grow(member, pile, 1e6, 32)).refusal), /not enough memory/);
  const seen = { events: 0, cancellations: 0 };
  for (const stream of streams) {
    stream.pause();
    stream.onMessage = (bytes) => {
      const { events, canceled } = Watch.Watch.response.decode(bytes);
      seen.events += events.length;
      seen.cancellations += Number(canceled);
    };
  }
  return async function eachGets(count: number, what: keyof typeof seen): Promise<void> {
    for (const stream of streams) stream.resume();
    for (let got = seen[what]; got < count * watchers; got = seen[what])
      await eventually(`more than ${got} ${what}`, TIMEOUT_MS, async () => seen[what] > got || undefined);
    assert.equal(seen[what], count * watchers);
    for (const stream of streams) stream.pause();
  };
}

test('the watchers of one key get its events and their cancellations', async (t) => {
  const { member, channel } = await start(t);
  const eachGets = await fill(member, () => keyOf(0));
  for (const size of [0, 1000, 0]) await call(channel, KV.Put, { key: keyOf(0), value: Buffer.alloc(size) });
  await eachGets(3, 'events');
  await call(channel, KV.Put, { key: keyOf(0), value: Buffer.alloc(1000) });
  await call(channel, Auth.AuthEnable, {});
  await eachGets(1, 'cancellations');
});

test('the watchers of overlapping ranges get their events', async (t) => {
  const { member, channel } = await start(t);
  const eachGets = await fill(member, keyOf, Buffer.alloc(1));
  for (const size of [0, 2000, 0])
    await call(channel, KV.Put, { key: Buffer.from('z'), value: Buffer.alloc(size) });
  await eachGets(3, 'events');
});

test('a lease is revoked although each of its keys has a watcher', async (t) => {
  const { member, channel } = await start(t);
  await grow(member, piles.keys, 600, 1);
  const eachGets = await fill(member, (number) => keyOf(number % 60_000));
  await call(channel, Lease.LeaseRevoke, { ID: 1n });
  await eachGets(1, 'events');
});
