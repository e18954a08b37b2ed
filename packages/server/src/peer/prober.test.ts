import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { silentLogger } from '../contracts/logger.ts';
import { type PeerAnswer, PeerHttpClient } from './http/client.ts';
import { UrlPicker } from './http/url-picker.ts';
import { PROBE_INTERVAL_MS } from './limits.ts';
import { Prober, probingBody } from './prober.ts';

test('one slow probe moves the recorded round trip by an eighth', () => {
  const clock = new FakeClock();
  const client = new PeerHttpClient();
  const recorded: number[] = [];
  const prober = new Prober({
    peerId: 2n,
    client,
    picker: new UrlPicker(['http://peer:2380']),
    clock,
    logger: silentLogger,
    measured: (rttMs) => recorded.push(rttMs),
  });
  for (const tookMs of [8, 3208, 8]) {
    client.ask = (_request, done) => {
      clock.advance(tookMs);
      done(undefined, { status: 200, body: Buffer.from(probingBody(clock.wallMs())) } as PeerAnswer);
      return { cancel: () => {} };
    };
    clock.advance(PROBE_INTERVAL_MS);
    prober.sweep(clock.nowMs());
  }
  assert.deepEqual(recorded, [8, 408, 358]);
});
