import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { silentLogger } from '../../contracts/logger.ts';
import type { ReadSink } from '../../contracts/member-api.ts';
import { TestClock } from '../../member/testing/test-clock.ts';
import { DOWNGRADE_PATH } from '../http/paths.ts';
import { QUORUM_WAIT_MS } from '../limits.ts';
import { PeerPort, type PeerPortParts } from '../peer-port.ts';

test('a joining member learns of a downgrade even if the quorum depends on its vote', async () => {
  const clock = new TestClock();
  const port = new PeerPort();
  const sinks: ReadSink[] = [];
  const member = {
    clusterId: 9n,
    membership: { downgradeInfo: () => ({ enabled: true }) },
    readBarrier: (sink: ReadSink) => void sinks.push(sink),
  };
  port.open({ member, transport: {}, clock, logger: silentLogger } as unknown as PeerPortParts);
  const answers: unknown[] = [];
  const ask = (): void => {
    const response = { setHeader() {}, end: (body: unknown) => void answers.push(body) };
    const request = { method: 'GET', url: DOWNGRADE_PATH };
    port.handler(request as HttpRequest, response as unknown as HttpResponse);
  };
  ask();
  sinks[0]?.ready();
  assert.deepEqual(answers, ['true']);
  ask();
  await clock.advance(QUORUM_WAIT_MS - 1);
  assert.equal(answers.length, 1);
  await clock.advance(1);
  assert.deepEqual(answers, ['true', 'true']);
  assert.equal(sinks[1]?.cancelled, true);
  assert.equal(sinks[0]?.cancelled, false, 'its timer has ended with it');
});
