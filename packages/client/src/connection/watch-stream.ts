/** One gRPC stream of a `WatchHub`, with everything that is discarded when the stream is. */
import { systemClock, type Timer } from '@quorate/base';
import { WatchCancelRequest, WatchProgressRequest, WatchRequest, WatchResponse } from '@quorate/proto';
import type { ClientStream, GrpcError } from '@quorate/wire';
import { WATCH_PROGRESS_INTERVAL_MS } from '../common/limits.ts';
import type { Caller } from './caller.ts';
import { isTransient } from './request-error.ts';
import type { Watch } from './watch.ts';
import { askForOrderedProgress } from './watch-progress.ts';

interface StreamListeners {
  /** The client has left the stream's member as unhealthy. */
  readonly onAbandon: (error: GrpcError) => void;
  /** Called once in each progress interval. */
  readonly onTick: () => void;
}

export class WatchStream {
  readonly call: ClientStream;
  /** The watches that the server has created. */
  readonly byId = new Map<number, Watch>();
  /** The watches that wait for a rollback check before they resume, and the number of loops that check them. */
  readonly rollbackChecks = { queue: [] as Watch[], running: 0 };
  onTick: () => void;
  /** Undefined until the member has reported its version. */
  #hasOrderedProgress: boolean | undefined;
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
    return this.#hasOrderedProgress === true;
  }

  /**
   * Asks the member for its version, and calls `onOrdered` if it has ordered progress. Does nothing if the version is known or
   * has been requested, or if another member would respond.
   */
  async checkVersion(onOrdered: () => void): Promise<void> {
    if (this.#hasOrderedProgress !== undefined || this.#caller.isLeftBehind(this.call)) return;
    this.#hasOrderedProgress = false;
    const isOrdered = await askForOrderedProgress(this.#caller).catch((error: unknown) =>
      isTransient(error) ? undefined : false,
    );
    // After a failover, the response came from another member.
    this.#hasOrderedProgress = this.#caller.isLeftBehind(this.call) ? undefined : isOrdered;
    if (this.hasOrderedProgress) onOrdered();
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
    this.#stopListening();
    this.call.cancel();
  }
}
