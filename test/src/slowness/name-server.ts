// A slow DNS server, which resolves every name to 127.0.0.1.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const HEADER_BYTES = 12;
const TYPE_A = 1;
/** RFC 1035, 4.1.3: a pointer to the question's name, type A, class IN, no TTL, and the address. */
const LOOPBACK_RECORD = Buffer.from('c00c 0001 0001 00000000 0004 7f000001'.replaceAll(' ', ''), 'hex');

export async function startNameServer(): Promise<{ delayMs: number; delayed: number }> {
  const state = { delayMs: 0, delayed: 0 };
  const socket = createSocket('udp4', (query, { port, address }) => {
    const typeOffset = query.indexOf(0, HEADER_BYTES) + 1;
    const records = query.readUInt16BE(typeOffset) === TYPE_A ? [LOOPBACK_RECORD] : [];
    const response = Buffer.concat([query.subarray(0, typeOffset + 4), ...records]);
    response.writeUInt16BE(0x8180, 2); // A recursive response without an error.
    response.fill(0, 6, HEADER_BYTES).writeUInt16BE(records.length, 6);
    if (state.delayMs > 0) state.delayed++;
    setTimeout(() => socket.send(response, port, address), state.delayMs);
  });
  await once(socket.bind(53, '127.0.0.1').unref(), 'listening');
  return state;
}
