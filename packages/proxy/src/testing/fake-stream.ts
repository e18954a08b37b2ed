// The parts of a client's stream that the hubs use, without a socket.
import type { MessageBytes, ServerStream } from '@quorate/wire';

export interface FakeStream extends ServerStream {
  readonly sent: Buffer[];
  /** Any value above 0 makes `send` return false. */
  bufferedBytes: number;
  paused: boolean;
  endCode: number | undefined;
}

export function fakeStream(): FakeStream {
  const stream = {
    sent: [] as Buffer[],
    bufferedBytes: 0,
    paused: false,
    send: (message: MessageBytes): boolean => {
      stream.sent.push(Buffer.concat([message].flat()));
      return stream.bufferedBytes === 0;
    },
    pause: (): void => {
      stream.paused = true;
    },
    resume: (): void => {
      stream.paused = false;
    },
    end: (code = 0): void => {
      stream.endCode = code;
    },
  } as FakeStream;
  return stream;
}
