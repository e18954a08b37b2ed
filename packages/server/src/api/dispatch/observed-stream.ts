// A server stream that reports what its handler decides, before the client learns it.
import { GrpcCode } from '@quorate/base';
import type { ServerStream } from '@quorate/wire';
import type { Complete } from './completion.ts';
import { holdStream } from './held-output.ts';
import { cancelledOutcome } from './policy.ts';

/**
 * Reports OK at the first response, because the stream may then stay open for long. An error after that is reported
 * as a second outcome.
 */
export function observedStream(
  stream: ServerStream,
  complete: Complete,
  observeAgain: () => Complete | undefined,
): { readonly stream: ServerStream; accept(): void } {
  let state: 'undecided' | 'accepted' | 'ended' = 'undecided';
  let onCancel: (() => void) | undefined;
  const accept = (): void => {
    if (state !== 'undecided') return;
    state = 'accepted';
    holdStream(stream, complete({ code: GrpcCode.OK }));
  };
  stream.onCancel = () => {
    if (state === 'undecided') complete(cancelledOutcome);
    state = 'ended';
    onCancel?.();
  };
  const overrides: Partial<ServerStream> = {
    send(message) {
      accept();
      return stream.send(message);
    },
    sendPacked(messages, count) {
      accept();
      return stream.sendPacked(messages, count);
    },
    end(code = GrpcCode.OK, error = '') {
      if (code === GrpcCode.OK) accept();
      else if (state !== 'ended')
        holdStream(stream, (state === 'undecided' ? complete : observeAgain())?.({ code, error }));
      state = 'ended';
      stream.end(code, error);
    },
  };
  const observed = new Proxy(stream, {
    get(_stream, name) {
      if (name === 'onCancel') return onCancel;
      const value = Reflect.get(Object.hasOwn(overrides, name) ? overrides : stream, name);
      return typeof value === 'function' ? value.bind(stream) : value;
    },
    set(_stream, name, value) {
      if (name !== 'onCancel') return Reflect.set(stream, name, value);
      onCancel = value;
      return true;
    },
  });
  return { stream: observed, accept };
}
