// Makes one gRPC call with raw frames, and describes the frames of its response.
import { connect } from 'node:tls';
import { Flag, FrameType, Setting } from '../../../packages/wire/dist/h2/frame.js';
import { HpackDecoder } from '../../../packages/wire/dist/hpack/decoder.js';
import type { HeaderField } from '../../../packages/wire/dist/hpack/header-field.js';
import {
  frame,
  headerBlock,
  type RawFrame,
  RawPeer,
  uint32,
} from '../../../packages/wire/dist/testing/raw-peer.js';

export interface Listener {
  readonly port: number;
  /** Set if it serves TLS. */
  readonly ca?: Buffer;
}

export interface Call {
  readonly path: string;
  /** They replace or follow the usual ones. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The payloads of the request's DATA frames. */
  readonly data: readonly Buffer[];
  /** The client does not end its side of the stream. */
  readonly staysOpen?: true;
  /** For a response that does not end: how many messages to record. */
  readonly messages?: number;
  /** Another call, which is made after that many messages. */
  readonly trigger?: { readonly after: number; readonly call: Call };
}

/** So large that flow control splits no message. */
const WINDOW_BYTES = 1 << 24;

const isReset = ({ type }: RawFrame): boolean => type === FrameType.rstStream;

const endsStream = ({ id, type, flags }: RawFrame): boolean =>
  id === 1 && (type === FrameType.rstStream || (flags & Flag.endStream) !== 0);

/** The offsets in the response's body at which its complete messages end. */
function messageEnds(frames: readonly RawFrame[]): number[] {
  const body = Buffer.concat(
    frames.filter(({ type }) => type === FrameType.data).map(({ payload }) => payload),
  );
  const ends: number[] = [];
  for (let at = 0; at + 5 <= body.length;) {
    at += 5 + body.readUInt32BE(at + 1);
    if (at <= body.length) ends.push(at);
  }
  return ends;
}

function describe(frames: readonly RawFrame[]): string[] {
  const decoder = new HpackDecoder({ allowedBytes: 4096, maxListBytes: 65_536 });
  const ends = messageEnds(frames);
  let end = 0;
  const describeData = (bytes: number): string => {
    const start = end;
    end += bytes;
    if (bytes === 0) return 'empty';
    if (ends.some((at) => start < at && at < end)) return 'several messages';
    if (!ends.includes(end)) return `${bytes} bytes of a message`;
    return start === 0 || ends.includes(start) ? 'a message' : 'the rest';
  };
  return frames.flatMap(({ id, type, flags, payload }) => {
    if (id !== 1 || type === FrameType.windowUpdate) return [];
    if (type === FrameType.rstStream) return `RST_STREAM ${payload.readUInt32BE()}`;
    const last = flags & Flag.endStream ? ', END_STREAM' : '';
    if (type === FrameType.data) return `DATA${last}: ${describeData(payload.length)}`;
    const fields: HeaderField[] = [];
    decoder.decode(payload, 0, payload.length, fields);
    return [`HEADERS${last}`, ...fields.map(({ name, value }) => `  ${name}: ${value}`)];
  });
}

/** @returns a line for each frame and each header */
export async function record(listener: Listener, call: Call): Promise<string> {
  const { port, ca } = listener;
  const peer = new RawPeer(
    ca === undefined ? port : connect({ host: '127.0.0.1', port, ca, ALPNProtocols: ['h2'] }),
  );
  const headers = {
    ':method': 'POST',
    ':scheme': ca === undefined ? 'http' : 'https',
    ':path': call.path,
    ':authority': '127.0.0.1',
    'content-type': 'application/grpc',
    te: 'trailers',
    ...call.headers,
  };
  const flagsAfter = (frames: number): number =>
    frames === call.data.length && !call.staysOpen ? Flag.endStream : 0;
  const receive = (count = Number.POSITIVE_INFINITY): Promise<unknown> =>
    peer.find(
      (one) => endsStream(one) || (one === peer.frames.at(-1) && messageEnds(peer.frames).length >= count),
    );
  peer.socket.setTimeout(30_000, () => peer.destroy());
  try {
    peer
      .hello()
      .send(
        frame(
          FrameType.settings,
          0,
          0,
          Buffer.concat([Buffer.of(0, Setting.initialWindowSize), uint32(WINDOW_BYTES)]),
        ),
        frame(FrameType.windowUpdate, 0, 0, uint32(WINDOW_BYTES)),
        frame(FrameType.headers, Flag.endHeaders | flagsAfter(0), 1, headerBlock(Object.entries(headers))),
        ...call.data.map((data, at) => frame(FrameType.data, flagsAfter(at + 1), 1, data)),
      );
    if (call.trigger !== undefined) {
      await receive(call.trigger.after);
      await record(listener, call.trigger.call);
    }
    await receive(call.messages);
    if (call.staysOpen && call.messages === undefined) await peer.find(isReset);
    // This waits for any surplus frame.
    peer.send(frame(FrameType.ping, 0, 0, Buffer.alloc(8)));
    await peer.find(({ type, flags }) => type === FrameType.ping && flags === Flag.ack);
    // Whether a complete response is followed by a reset depends on whether the server has read the end of the request yet.
    const frames = call.staysOpen
      ? peer.frames
      : peer.frames.filter((one) => !isReset(one) || one.payload.readUInt32BE() !== 0);
    return [...describe(frames), ...(peer.closed ? ['connection closed'] : [])].join('\n');
  } finally {
    peer.destroy();
  }
}
