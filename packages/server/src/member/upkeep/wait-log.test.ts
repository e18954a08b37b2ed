import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { silentLogger } from '../../contracts/logger.ts';
import { WaitLog } from './wait-log.ts';

test('a wait becomes a warning after 30 s, is repeated rarely, and ends with its reason', () => {
  const clock = new FakeClock();
  const lines: string[] = [];
  let second = 0;
  const log =
    (level: string) =>
    (_: string, fields = {}) =>
      void lines.push(`${second} ${level} ${Object.values(fields)}`);
  const waits = new WaitLog({
    clock,
    logger: { ...silentLogger, info: log('info'), warn: log('warn') },
    cluster: { members: () => [{ id: 0xabn, name: 'm2', peerURLs: [], clientURLs: [], isLearner: false }] },
  });
  for (; second < 700; second++) {
    waits.note('leadership transfer', second < 32 ? 'no room' : 'member ab is down');
    assert.equal(waits.lasting().length, Number(second >= 30));
    clock.advance(1000);
  }
  assert.deepEqual(lines, [
    '0 info no room',
    '30 warn no room',
    '40 warn member m2 is down',
    '640 warn member m2 is down',
  ]);
  waits.note('leadership transfer', undefined);
  assert.deepEqual(waits.lasting(), []);
});
