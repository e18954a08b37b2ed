import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { stalledTransferMs, transferPieceBytes } from './limits.ts';
import { PacedWriter, Transfers } from './transfers.ts';

const LARGE = 4 * transferPieceBytes;

/** Takes one write per `drain`. */
class SlowResponse extends EventEmitter {
  headersSent = true;
  destroyed = false;
  readonly received: Buffer[] = [];
  writeHead(): void {}
  flushHeaders(): void {}
  write(chunk: string | Uint8Array): boolean {
    this.received.push(Buffer.from(chunk));
    return false;
  }
  end(): void {
    this.destroy();
  }
  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

test('a large body arrives whole, and counts until then', () => {
  const transfers = new Transfers(() => 0, 2 * LARGE);
  const response = new SlowResponse();
  const body = `a${'é'.repeat(LARGE)}`;
  transfers.end(response, body);
  assert.deepEqual([transfers.makeRoom(LARGE), transfers.makeRoom(100)], [false, true]);
  while (!response.destroyed) response.emit('drain');
  assert.equal(Buffer.concat(response.received).toString(), body);
  assert.equal(transfers.makeRoom(LARGE), true);
});

test('an event counts once for all its watchers', () => {
  const transfers = new Transfers(() => 0, 2 * LARGE);
  const event = Buffer.alloc(LARGE);
  for (let watcher = 0; watcher < 10; watcher++)
    new PacedWriter(transfers, new SlowResponse(), () => {}).write(event);
  assert.deepEqual([transfers.makeRoom(LARGE), transfers.makeRoom(LARGE + 1)], [true, false]);
});

test('a request is refused while others make progress, and displaces those that have stalled', () => {
  let nowMs = 0;
  const transfers = new Transfers(() => nowMs, 3 * LARGE);
  const [slow, stalled] = [new SlowResponse(), new SlowResponse()];
  for (const response of [slow, stalled]) transfers.end(response, 'v'.repeat(LARGE));
  assert.equal(transfers.admitBody(new SlowResponse(), LARGE / 2), false);
  nowMs += stalledTransferMs;
  slow.emit('drain');
  assert.equal(transfers.admitBody(new SlowResponse(), LARGE / 2), true);
  assert.deepEqual([slow.destroyed, stalled.destroyed], [false, true]);
});

test('a write that waits for the log is not disconnected', () => {
  let nowMs = 0;
  const transfers = new Transfers(() => nowMs, LARGE);
  const waiting = new SlowResponse();
  assert.equal(transfers.admitBody(waiting, LARGE), true);
  transfers.bodyReceived(waiting);
  nowMs += stalledTransferMs;
  assert.deepEqual([transfers.makeRoom(LARGE), waiting.destroyed], [false, false]);
});
