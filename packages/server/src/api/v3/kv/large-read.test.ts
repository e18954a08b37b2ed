import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { MvccError, MvccErrorKind } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import { answerTooLarge } from '../../../state/apply/range.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { V3Context } from '../context.ts';
import { responseMemoryGraceMs, responseMemoryRetryMs, responseMemoryTimeoutMs } from '../limits.ts';
import { RangeQueue } from '../response-memory/range-queue.ts';
import { ResponseMemory, responseBufferFull } from '../response-memory/response-memory.ts';
import { Slices } from '../sliced-work.ts';
import { type LargeReadPlan, type ReadAttempt, runLargeRead } from './large-read.ts';

function setUp() {
  const clock = new FakeClock({ defersAsTimers: true });
  const answers = new ResponseMemory(100);
  const context = {
    answers,
    rangeQueue: new RangeQueue(clock, new Slices(clock)),
    options: { clock, maxAnswerBytes: 100 },
  };
  const read = (attempt: Partial<ReadAttempt> = {}, plan: Partial<LargeReadPlan> = {}) => {
    const events: string[] = [];
    const call: Pick<UnaryCall, 'reply' | 'fail' | 'onCancel'> = {
      onCancel: undefined,
      reply: (_, sent) => events.push('reply') && sent?.(),
      fail: (_, message) => events.push(message),
    };
    runLargeRead(
      context as unknown as V3Context,
      call as UnaryCall,
      { peer: { remoteAddress: '' } } as Caller,
      {
        denial: () => undefined,
        mayRestart: true,
        begin: () => ({
          heldBytes: 0,
          size: 100,
          step: () => false,
          parts: () => [],
          release: () => events.push('release'),
          ...attempt,
        }),
        ...plan,
      },
    );
    return { events, cancel: () => Object.assign(call, { cancelled: true }).onCancel?.() };
  };
  return { clock, answers, read };
}

function failing(
  times: number,
  error: Error = new MvccError(MvccErrorKind.compacted),
): Pick<ReadAttempt, 'step'> {
  let left = times;
  return {
    step() {
      if (left-- > 0) throw error;
      return false;
    },
  };
}

test('a read that a compaction overtakes restarts while it is permitted, and every attempt is released', () => {
  const { read } = setUp();
  const released = (count: number): string[] => Array(count).fill('release');
  assert.deepEqual(read(failing(9)).events, [...released(9), 'reply', 'release']);
  for (const attempts of [0, 1, 4]) {
    let checks = 0;
    const denial = () => (checks++ < attempts ? undefined : errors.permissionDenied);
    assert.deepEqual(read(failing(9), { denial }).events, [
      ...released(attempts),
      errors.permissionDenied.message,
    ]);
  }
  assert.deepEqual(read(failing(1), { mayRestart: false }).events, ['release', errors.compacted.message]);
  assert.deepEqual(read(failing(1, errors.compacted)).events, ['release', errors.compacted.message]);
  assert.deepEqual(read(failing(1, errors.stopped)).events, ['release', errors.stopped.message]);
  assert.deepEqual(read({ size: 101 }).events, ['release', answerTooLarge.message]);
});

test('without memory only the first read keeps its buffers, and each fails after its own wait at the head', () => {
  const { clock, answers, read } = setUp();
  read();
  read(failing(9));
  const filling = (heldBytes = 100) => {
    answers.give(answers.heldBytes);
    const step = (): boolean => {
      answers.take(100);
      return true;
    };
    return read({ heldBytes, step });
  };
  assert.deepEqual(filling(101).events, ['release', answerTooLarge.message]);
  const [cancelled, first, second] = [filling(), filling(), filling()];
  assert.deepEqual([cancelled.events, first.events], [[], ['release']]);
  cancelled.cancel();
  for (const [{ events }, waitMs] of [
    [first, responseMemoryTimeoutMs],
    [second, responseMemoryGraceMs],
  ] as const) {
    clock.advance(waitMs);
    assert.deepEqual(events, ['release']);
    clock.advance(responseMemoryRetryMs);
    assert.deepEqual(events, ['release', responseBufferFull.message]);
  }
  assert.deepEqual([cancelled.events, clock.pendingTimers], [['release'], 0]);
});
