// Clients pile up calls that wait on a member with a small heap. It holds the pile or refuses clearly, keeps serving, and restarts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { services } from '@quorate/proto';
import { assertReported, call, grow, piles, start, TIMEOUT_MS } from './piles.ts';

const { Auth, KV, Lock } = services;
const key = Buffer.from('/sessions/0');

for (const name of [
  'watchers',
  'watchers of one key',
  'watchers of long keys',
  'watch streams',
  'keep-alive streams',
  'observers',
  'lock waiters',
] as const) {
  test(`${name} are refused while the heap is full`, async (t) => {
    const { member, channel, restart, renew } = await start(t);
    const { refusal, disconnect } = await grow(member, piles[name], 1e6);
    assert.match(String(refusal), /not enough memory for another/);
    await assertReported(member, /^(watch|observers)/.test(name) ? 'watches' : name.replace(' ', '-'));
    await call(channel, KV.Put, { key });
    // The observers see this holder come and go.
    const held = await call(channel, Lock.Lock, { name: Buffer.from('e') });
    await call(channel, Lock.Unlock, { key: held.key });
    if (name !== 'keep-alive streams') await renew();
    disconnect();
    await eventually('a new watch', TIMEOUT_MS, () =>
      piles
        .watchers(channel)(0)
        .then(() => true),
    );
    assert.equal((await call(await restart(), KV.Range, { key })).count, 1);
  });
}

test('a v2 watch is refused while the heap is full', async (t) => {
  const { member } = await start(t);
  await grow(member, piles['watchers of long keys'], 1e6, 1);
  const responses: Response[] = [];
  do
    responses.unshift(
      await fetch(`${member.clientURL}/v2/keys/${'k'.repeat(30_000)}${responses.length}?wait=true`),
    );
  while (responses[0]!.ok);
  assert.equal(responses[0]!.status, 429);
  assert.match(await responses[0]!.text(), /not enough memory for another watch/);
});

test('a few watches, waiters and users are accepted although the application has filled the heap', async (t) => {
  const application =
    'globalThis.kept = []; process.on("SIGWINCH", () => { gc(); for (let bytes = process.memoryUsage().heapUsed; bytes < 38 * 2 ** 20; bytes += 65536) kept.push(Array(8192).fill(0.5)); console.error("filled") })';
  const { member, channel } = await start(t, {
    nodeFlags: ['--expose-gc', `--import=data:text/javascript,${application}`],
  });
  member.signal('SIGWINCH');
  await member.child.prints('filled');
  await assert.rejects(piles['watchers of long keys'](channel)(0), /not enough memory/);
  await piles.watchers(channel)(0);
  await call(channel, Auth.RoleAdd, { name: 'reader' });
  assert.equal((await fetch(`${member.clientURL}/v2/keys/a?wait=true`)).status, 200);
  const lock = () => call(channel, Lock.Lock, { name: key, lease: 0n });
  const [held, waiter] = [await lock(), lock()];
  const queue = { key, rangeEnd: Buffer.alloc(1) };
  await eventually('the waiter', TIMEOUT_MS, async () => (await call(channel, KV.Range, queue)).kvs[1]);
  await call(channel, Lock.Unlock, { key: held.key });
  await waiter;
});
