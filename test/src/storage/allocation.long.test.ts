// How much buffer memory a member allocates for a write, and that reusing it never changes what a slow client receives.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { type Event, WatchCreateRequest, WatchRequest, WatchResponse } from '@quorate/proto';
import { PREFIX_BYTES, writeMessagePrefix } from '@quorate/wire';
import type { TestMember } from '../harness/member.ts';
import { startMember, temporaryDirectory } from '../harness/process.ts';

const KEYS = 300;
const WRITERS = 4;
const WAIT_MS = 60_000;
const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
const skip = process.platform === 'win32' && 'Windows has no SIGUSR2';

/** Counts the main thread's calls of Buffer's factories. It cannot see what Node.js allocates for socket reads. */
const COUNTER = `
let bytes = 0, depth = 0, reports = 0;
for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow', 'concat', 'from']) {
  const create = Buffer[name];
  Buffer[name] = (...args) => {
    depth++;
    try {
      const buffer = create(...args);
      if (depth === 1 && buffer.buffer !== args[0]) bytes += buffer.length;
      return buffer;
    } finally {
      depth--;
    }
  };
}
process.on('SIGUSR2', () => console.error('allocated ' + bytes + ' until report ' + ++reports));`;

async function start(t: TestContext): Promise<{ member: TestMember; client: EtcdClient }> {
  const { path, dispose } = temporaryDirectory();
  const counter = join(path, 'counter.cjs');
  writeFileSync(counter, COUNTER);
  const member = await startMember({
    dataDir: join(path, 'data'),
    launcher: [process.execPath, `--require=${counter}`],
  });
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  t.after(async () => {
    client.close();
    await member.dispose();
    dispose();
  });
  return { member, client };
}

/** From 512 bytes to 8 KiB. */
function valueFor(key: Uint8Array, version: number): Buffer {
  const number = Number(Buffer.from(key));
  return Buffer.alloc(512 << (number % 5), `${number}.${version};`);
}

function isIntact({ kv, prevKv }: Event): boolean {
  if (kv === undefined || !valueFor(kv.key, kv.version).equals(kv.value)) return false;
  return kv.version === 1 || (prevKv !== undefined && valueFor(kv.key, kv.version - 1).equals(prevKv.value));
}

/** Updates each key with a compare-and-swap. @returns the bytes of the keys and values */
async function writeAll(client: EtcdClient, version: number): Promise<number> {
  let next = 0;
  let bytes = 0;
  const write = async (): Promise<void> => {
    while (next < KEYS) {
      const key = Buffer.from(String(next++));
      const value = valueFor(key, version);
      bytes += key.length + value.length;
      const { succeeded } = await client.kv.txn({
        compare: [{ key, version: version - 1 }],
        success: [{ requestPut: { key, value } }],
      });
      assert.ok(succeeded);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return bytes;
}

test('a write that is watched and listed allocates at most two bytes for each of its own', {
  skip,
}, async (t) => {
  const { member, client } = await start(t);
  let intactEvents = 0;
  const onResponse = ({ events }: WatchResponse): void => {
    intactEvents += events.filter(isIntact).length;
  };
  await new Promise((onCreated) => client.watch({ ...everything, prevKv: true }, { onResponse, onCreated }));
  let version = 0;
  const run = async (rounds: number, report: number): Promise<{ written: number; allocated: number }> => {
    let written = 0;
    for (let round = 0; round < rounds; round++) {
      written += await writeAll(client, ++version);
      await until(() => intactEvents === version * KEYS, WAIT_MS);
      // This waits for a commit, so the count does not depend on the speed of the disk.
      await client.maintenance.hash(member.clientURL);
      if (round % 3 !== 0) continue;
      const { kvs } = await client.kv.range({ ...everything, revision: version * KEYS });
      assert.ok(kvs.length >= KEYS - 1 && kvs.every((kv) => valueFor(kv.key, kv.version).equals(kv.value)));
    }
    member.signal('SIGUSR2');
    await member.child.prints(`until report ${report}`, WAIT_MS);
    return {
      written,
      allocated: Number(member.child.output.match(`allocated (\\d+) until report ${report}`)?.[1]),
    };
  };
  const warm = await run(6, 1);
  const { written, allocated } = await run(9, 2);
  const ratio = (allocated - warm.allocated) / written;
  t.diagnostic(`${ratio.toFixed(2)} bytes for each byte written`);
  assert.ok(ratio >= 1 && ratio <= 2, `${ratio} bytes for each byte written`);
});

test('events that wait for a stalled client are not overwritten by later ones', { skip }, async (t) => {
  const { member, client } = await start(t);
  const session = connect(member.clientURL).on('error', () => {});
  t.after(() => session.destroy());
  const stalled = session.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.Watch/Watch',
    'content-type': 'application/grpc',
  });
  const createRequest = WatchCreateRequest.create({ ...everything, prevKv: true });
  const request = WatchRequest.encode(WatchRequest.create({ createRequest }));
  const prefix = Buffer.alloc(PREFIX_BYTES);
  writeMessagePrefix(prefix, 0, request.length);
  stalled.write(Buffer.concat([prefix, request]));
  await new Promise((resolve) => stalled.once('readable', resolve));
  await new Promise((onCreated) => client.watch(createRequest, { onResponse() {}, onCreated }));
  const rounds = 4;
  for (let version = 1; version <= rounds; version++) await writeAll(client, version);

  let unread = Buffer.alloc(0);
  let revision = 1;
  for await (const chunk of stalled) {
    unread = Buffer.concat([unread, chunk]);
    while (unread.length >= PREFIX_BYTES && unread.length >= PREFIX_BYTES + unread.readUInt32BE(1)) {
      const end = PREFIX_BYTES + unread.readUInt32BE(1);
      for (const event of WatchResponse.decode(unread.subarray(PREFIX_BYTES, end)).events) {
        assert.equal(event.kv?.modRevision, ++revision);
        assert.ok(isIntact(event), `revision ${revision}`);
      }
      unread = unread.subarray(end);
    }
    if (revision > rounds * KEYS) break;
  }
  assert.equal(revision, rounds * KEYS + 1);
});
