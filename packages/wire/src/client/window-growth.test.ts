// The client's windows over a link on which one exchange of frames is one round trip.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import { connectGrpc } from '../client.ts';
import { Flag, FrameType, PREFACE } from '../h2/frame.ts';
import { FrameReader } from '../h2/frame-reader.ts';
import { frame, uint32 } from '../testing/raw-peer.ts';

const MIB = 1 << 20;
const FRAME_BYTES = 16_384;
/** Status 200 and gRPC's content type. */
const HEAD = Buffer.from('\x88\x0f\x10\x10application/grpc', 'latin1');
const messageStart = (size: number) => Buffer.concat([Buffer.of(0), uint32(size - 5)], FRAME_BYTES);

async function link(t: TestContext) {
  const clock = new FakeClock();
  const server = createServer({ noDelay: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const channel = connectGrpc({ host: '127.0.0.1', port: (server.address() as AddressInfo).port }, { clock });
  t.after(() => {
    channel.close({ force: true });
    server.close();
  });
  const [socket] = (await once(server, 'connection')) as [Socket];
  const windows = new Map([[0, 65_535]]);
  const add = (id: number, bytes: number) => windows.set(id, (windows.get(id) ?? 0) + bytes);
  const reader = new FrameReader({
    onFrame(bytes, at) {
      const [type, id] = [bytes[at + 3], bytes.readUInt32BE(at + 5)];
      assert.notEqual(type, FrameType.rstStream);
      if (type === FrameType.windowUpdate) add(id, bytes.readUInt32BE(at + 9));
      if (type === FrameType.headers) {
        add(id, MIB);
        socket.write(frame(FrameType.headers, Flag.endHeaders, id, HEAD));
      }
      if (type !== FrameType.ping) return;
      assert.equal(bytes[at + 4], Flag.ack, 'the client sends no pings');
      socket.emit('pong');
    },
  });
  reader.read((await once(socket, 'data'))[0].subarray(PREFACE.length));
  socket.on('data', (chunk: Buffer) => reader.read(chunk)).on('error', () => {});
  clock.skip(100);
  for (const flags of [0, Flag.ack]) socket.write(frame(FrameType.settings, flags, 0, Buffer.alloc(0)));
  await channel.ready();
  /** Sends all that the windows allow, and returns how much that was. */
  const roundTrip = async (id: number, payload = messageStart(FRAME_BYTES)) => {
    socket.write(frame(FrameType.ping, 0, 0, Buffer.alloc(8)));
    await once(socket, 'pong');
    clock.skip(100);
    const frames = Math.floor(Math.min(windows.get(0) ?? 0, windows.get(id) ?? 0) / FRAME_BYTES);
    const data = frame(FrameType.data, 0, id, payload);
    for (let count = 0; count < frames; count++) socket.write(data);
    for (const one of [0, id]) add(one, -frames * FRAME_BYTES);
    return (frames * FRAME_BYTES) / MIB;
  };
  return { channel, roundTrip };
}

test('a fast reader gets 16 MiB a round trip, and buffers no more when it pauses', async (t) => {
  const { channel, roundTrip } = await link(t);
  const stream = channel.stream('/t.T/Download');
  const sent = [];
  for (let count = 0; count < 7; count++) {
    sent.push(await roundTrip(1));
    if (count === 4) stream.pause();
  }
  assert.deepEqual(sent, [1, 4, 16, 16, 16, 0, 0]);
});

test('a slow reader keeps its small window beside a fast one', async (t) => {
  const { channel, roundTrip } = await link(t);
  channel.stream('/t.T/Download');
  for (let count = 0; count < 3; count++) await roundTrip(1);
  const slow = channel.stream('/t.T/Download');
  let buffered = 0;
  let messages = 0;
  slow.onMessage = () => {
    buffered -= FRAME_BYTES / MIB;
    if (++messages % 8 === 0) slow.pause();
  };
  for (let count = 0; count < 40; count++) {
    const sent = await roundTrip(3);
    buffered += sent;
    assert.ok(buffered <= 1, `${buffered} MiB`);
    slow.resume();
  }
  assert.ok(messages >= 300);
});

test('a unary call starts with the window that an earlier one needed', async (t) => {
  const { channel, roundTrip } = await link(t);
  const start = messageStart(20 * MIB);
  channel.call('/t.T/List', Buffer.alloc(0), () => {});
  assert.deepEqual([await roundTrip(1, start), await roundTrip(1, start)], [1, 4]);
  await roundTrip(3);
  channel.call('/t.T/List', Buffer.alloc(0), () => {});
  assert.equal(await roundTrip(3, start), 16);
});
