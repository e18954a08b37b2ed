import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import type { HttpRequest } from '@quorate/wire';
import type { HttpServerStream } from './http-call.ts';
import { type FeedOptions, RequestFeed } from './request-feed.ts';

test('a stream survives any number of white space heartbeats, but not a flood of them', () => {
  for (const [gapMs, expected] of [
    [1000, false],
    [0, true],
  ] as const) {
    let isDropped = false;
    const request = Object.assign(new EventEmitter(), { destroy: () => (isDropped = true) });
    const clock = new FakeClock();
    const options = { clock, maxBytes: 1_000_000 } as unknown as FeedOptions;
    new RequestFeed(request as unknown as HttpRequest, {} as HttpServerStream, options);
    for (let count = 0; count < 20_000; count++) {
      clock.skip(gapMs);
      request.emit('data', Buffer.from('\n'));
    }
    assert.equal(isDropped, expected);
  }
});
