import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FakeClock } from '@quorate/base/testing';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { type ProfileNeeds, profilePages } from './pages.ts';
import type { Profiler } from './profiler.ts';

/** The first of `roles` is the member's own. */
function setUp({ pauseMs = 0, roles = ['voter', 'voter', 'voter'] } = {}) {
  const clock = new FakeClock();
  const stopping = new Set<() => void>();
  const profiler: Profiler = {
    isBusy: false,
    expectedPauseMs: () => pauseMs,
    cpu: (wait) => wait().then(() => Buffer.from('cpu')),
    heap: async () => Buffer.from('heap'),
  };
  const member = {
    memberId: 0n,
    membership: {
      members: () => roles.map((role, at) => ({ id: BigInt(at), isLearner: role === 'learner' })),
    },
    onStopping: (listener: () => void) => {
      stopping.add(listener);
      return () => stopping.delete(listener);
    },
  } as unknown as ProfileNeeds['member'];
  const pages = profilePages({ member, profiler, clock, electionTimeoutMs: 1000, isRoot: async () => true });
  const advance = async (ms: number): Promise<void> => {
    await turn();
    clock.advance(ms);
    await turn();
  };
  const get = async (page: string, method = 'GET') => {
    const response = Object.assign(new EventEmitter(), {
      status: 0,
      writeHead(status: number) {
        this.status = status;
      },
      end() {},
    });
    pages(
      { method, url: `/debug/pprof/${page}`, resume() {} } as HttpRequest,
      response as unknown as HttpResponse,
    );
    await advance(100);
    await advance(100);
    return response;
  };
  return { get, advance, stopping };
}

test('one profile runs at a time, for 30 s by default', async () => {
  const { get, advance, stopping } = setUp();
  const first = await get('profile');
  for (const page of ['profile', 'heap']) assert.equal((await get(page)).status, 409);
  await advance(29_599);
  assert.equal(first.status, 0);
  await advance(1);
  assert.deepEqual([first.status, (await get('heap')).status, stopping.size], [200, 200, 0]);
});

test('a profile ends when its client leaves or the member stops', async () => {
  const { get, stopping } = setUp();
  (await get('profile')).emit('close');
  await turn();
  const second = await get('profile');
  assert.equal(second.status, 0);
  for (const listener of stopping) listener();
  await turn();
  assert.equal(second.status, 503);
});

test('a pause that could cause an election is refused', async () => {
  for (const page of ['heap?', 'profile?seconds=1&']) {
    const statusOf = async (options: Parameters<typeof setUp>[0], query = ''): Promise<number> => {
      const { get, advance } = setUp(options);
      const response = await get(page + query);
      await advance(1000);
      return response.status;
    };
    assert.equal(await statusOf({ pauseMs: 750 }), 200);
    assert.equal(await statusOf({ pauseMs: 751 }), 503);
    assert.equal(await statusOf({ pauseMs: 751 }, 'force=true'), 200);
    assert.equal(await statusOf({ pauseMs: 751, roles: ['voter', 'learner'] }), 200);
    assert.equal(await statusOf({ pauseMs: 751, roles: ['learner', 'voter', 'voter'] }), 200);
  }
});

test('bad requests are refused', async () => {
  const { get } = setUp();
  for (const seconds of ['0', '-1', 'x', '', '301', 'Infinity'])
    assert.equal((await get(`profile?seconds=${seconds}`)).status, 400);
  assert.equal((await get('heap?seconds=1')).status, 400);
  assert.equal((await get('heap', 'POST')).status, 405);
});
