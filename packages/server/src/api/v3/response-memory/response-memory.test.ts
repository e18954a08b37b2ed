import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UnaryCall } from '@quorate/wire';
import { countedResponseBytes as counted, rangeAtOnceBytes } from '../limits.ts';
import { ResponseMemory, responseDropped } from './response-memory.ts';

test('large reads may fill the budget exactly, and small ranges half as much again', () => {
  const memory = new ResponseMemory(2 * counted);
  const fullness = () => [
    memory.isFull,
    memory.isFullFor(rangeAtOnceBytes + 1),
    memory.isFullFor(rangeAtOnceBytes),
  ];
  assert.deepEqual([memory.mayHold(2 * counted), memory.mayHold(2 * counted + 1)], [true, false]);
  for (const fits of [true, true, false])
    assert.deepEqual([memory.hasRoomFor(counted), memory.tryTake(counted)], [fits, fits]);
  assert.deepEqual(fullness(), [false, false, false]);
  memory.take(counted);
  assert.deepEqual(fullness(), [true, true, false]);
  memory.take(1);
  assert.deepEqual([...fullness(), memory.hasRoomFor(counted - 1)], [true, true, true, true]);
});

test('large responses are charged until they are sent, and dropped beyond twice the budget', () => {
  const memory = new ResponseMemory(counted);
  const [sent, failures]: [((() => void) | undefined)[], string[]] = [[], []];
  const call: Pick<UnaryCall, 'reply' | 'fail'> = {
    reply: (_, release) => sent.push(release),
    fail: (_, message) => failures.push(message),
  };
  for (const bytes of [1, 1, 1, 0])
    memory.reply(call as UnaryCall, [new Uint8Array(counted - 1), new Uint8Array(bytes)]);
  assert.deepEqual([memory.heldBytes, sent.length, failures], [2 * counted, 3, [responseDropped.message]]);
  for (const release of sent) release?.();
  assert.equal(memory.heldBytes, 0);
});
