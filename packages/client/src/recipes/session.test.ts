import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { sleep, systemClock } from '@quorate/base';
import { RELEASE_TIMEOUT_MS } from '../common/limits.ts';
import { Keyspace } from '../keyspace.ts';
import { refusal, setUp } from '../testing/memory-cluster.ts';

/** Releases three locks, a second apart, while each request fails at its deadline. */
async function releaseDuringOutage(t: TestContext) {
  const { cluster } = setUp(t);
  const closing = new AbortController();
  const keys = new Keyspace(cluster.connect('a', closing.signal));
  const claims = await Promise.all(['a', 'b', 'c'].map((name) => keys.lock(name)));
  const requests = { running: 0 };
  cluster.intercept = async () => {
    requests.running++;
    await sleep(systemClock, RELEASE_TIMEOUT_MS);
    requests.running--;
    throw refusal('noLeader');
  };
  for (const claim of claims) {
    void claim.release();
    await cluster.pass(1000);
  }
  await cluster.pass(RELEASE_TIMEOUT_MS);
  return { cluster, closing, requests };
}

test('repeated releases pause together, so that the process can exit, and succeed after the outage', async (t) => {
  const { cluster, requests } = await releaseDuringOutage(t);
  const counts = new Set<number>();
  for (let ms = 0; ms < 3 * RELEASE_TIMEOUT_MS; ms += 100) {
    await cluster.pass(100);
    counts.add(requests.running);
  }
  assert.ok(counts.has(0) && counts.has(3), `requests at a time: ${[...counts]}`);
  cluster.intercept = (_request, apply) => apply();
  await cluster.pass(RELEASE_TIMEOUT_MS + 1000);
  assert.equal(cluster.leases.size, 0);
  await cluster.expectIdle();
});

test('a release is not repeated after its client has closed', async (t) => {
  const { cluster, closing } = await releaseDuringOutage(t);
  closing.abort();
  cluster.requests.length = 0;
  await cluster.expectIdle();
  assert.deepEqual(cluster.requests, []);
});
