/** One gRPC stream of a `WatchHub`, with everything that is discarded when the stream is. */
import { systemClock, type Timer } from '@quorate/base';
import { WatchCancelRequest, WatchProgressRequest, WatchRequest, WatchResponse } from '@quorate/proto';
import type { ClientStream, GrpcError } from '@quorate/wire';
import { WATCH_PROGRESS_INTERVAL_MS } from '../common/limits.ts';
import type { Caller } from './caller.ts';
import { hasKind, isTransient } from './request-error.ts';
import type { Watch } from './watch.ts';
import { askForOrderedProgress } from './watch-progress.ts';

interface StreamListeners {
  /** The client has left the stream's member as unhealthy. */
  readonly onAbandon: (error: GrpcError) => void;
  /** Called once in each progress interval, and when the member turns out to have ordered progress. */
  readonly onTick: () => void;
}

export class WatchStream {
  readonly call: ClientStream;
  /** The watches that the server has created. */
  readonly byId = new Map<number, Watch>();
  /** The watches that wait for a rollback check before they resume, and the number of loops that check them. */
  readonly rollbackChecks = { queue: [] as Watch[], running: 0 };
  onTick: () => void;
  #hasOrderedProgress = false;
  #versionCheck: Promise<boolean> | undefined;
  #endVersionCheck: AbortController | undefined;
  readonly #caller: Caller;
  readonly #stopListening: () => void;
  #tickTimer: Timer;

  constructor(caller: Caller, call: ClientStream, { onAbandon, onTick }: StreamListeners) {
    this.call = call;
    this.#caller = caller;
    this.onTick = onTick;
    this.#stopListening = caller.onAbandon(call, onAbandon);
    const scheduleTick = (): Timer =>
      systemClock.setTimer(WATCH_PROGRESS_INTERVAL_MS, () => {
        this.#tickTimer = scheduleTick();
        this.onTick();
      });
    this.#tickTimer = scheduleTick();
  }

  /** Whether the member is known to send a progress response only after all earlier events. */
  get hasOrderedProgress(): boolean {
    return this.#hasOrderedProgress;
  }

  /** Asks the stream's own member for its version, unless that is known. Resolves to `hasOrderedProgress`. */
  checkVersion(): Promise<boolean> {
    this.#endVersionCheck ??= new AbortController();
    const { signal } = this.#endVersionCheck;
    this.#versionCheck ??= askForOrderedProgress({
      unary: (method, request) => this.#caller.unaryBeside(this.call, method, request, signal),
    })
      .catch((error: unknown) => {
        if (isTransient(error)) this.#versionCheck = undefined;
        // The stream's token may have expired. Only versions with ordered progress check it for this request.
        return hasKind(error, 'staleToken');
      })
      .then((isOrdered) => {
        this.#hasOrderedProgress = isOrdered;
        if (isOrdered && !signal.aborted) this.onTick();
        return isOrdered;
      });
    return this.#versionCheck;
  }

  /** Decodes a response. Go etcd keeps a compacted watch until it is canceled, and meanwhile reports no progress on the stream. */
  receive(message: Uint8Array): WatchResponse {
    // Events are kept by their receivers, and the message is a view of the receive buffer.
    const response = WatchResponse.decode(Buffer.from(message));
    if (response.compactRevision > 0) this.sendCancel(response.watchId);
    return response;
  }

  send(request: Partial<WatchRequest>): void {
    this.call.send(WatchRequest.encode(WatchRequest.create(request)));
  }

  sendCancel(watchId: number): void {
    this.send({ cancelRequest: WatchCancelRequest.create({ watchId }) });
  }

  sendProgressRequest(): void {
    this.send({ progressRequest: WatchProgressRequest.create() });
  }

  close(): void {
    this.#tickTimer.cancel();
    this.#endVersionCheck?.abort();
    this.#stopListening();
    this.call.cancel();
  }
}
