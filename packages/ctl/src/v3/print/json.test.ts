import assert from 'node:assert/strict';
import { constants } from 'node:buffer';
import { test } from 'node:test';
import { Event, KeyValue, RangeResponse, WatchResponse } from '@quorate/proto';
import { stdout } from '../../cli/output.ts';
import { JsonPrinter } from './json.ts';

test('answers are printed as JSON also where that is longer than a string can be', ({ mock }) => {
  const value = Buffer.alloc(constants.MAX_STRING_LENGTH / 64);
  const encoded = value.toString('base64');
  let [shape, length] = ['', 0];
  mock.method(stdout, 'write', (text: string) => {
    // A search for the whole of so repetitive a string takes seconds.
    const start = text.indexOf('AAAA');
    const end = start + encoded.length;
    shape +=
      start >= 0 && text.slice(start, end) === encoded ? `${text.slice(0, start)}…${text.slice(end)}` : text;
    length += text.length;
  });
  const key = Buffer.from('a');
  const kvs = Array.from({ length: 64 }, () => KeyValue.create({ key, value }));
  const printer = new JsonPrinter();
  printer.get(RangeResponse.create({ kvs, count: 64 }));
  printer.watch(WatchResponse.create({ events: kvs.map((kv) => Event.create({ kv })) }));
  assert.ok(length > 2 * constants.MAX_STRING_LENGTH);
  const kv = '{"key":"YQ==","value":"…"}';
  const events = Array(64).fill(`{"kv":${kv}}`);
  assert.equal(
    shape,
    `{"kvs":[${Array(64).fill(kv)}],"count":64}\n` +
      `{"Header":{},"Events":[${events}],"CompactRevision":0,"Canceled":false,"Created":false}\n`,
  );
});
