/**
 * One live channel to any of the endpoints: dials them in turn, keeps the first that answers, and dials again
 * (the same one first) when it is lost. When its member turns out to be of no use, another one is looked for meanwhile.
 * Calls wait here for a channel, each up to its own deadline.
 */
import { GrpcCode, systemClock, type Timer } from '@quorate/base';
import {
  type ClientTlsOptions,
  type ConnectOptions,
  connectGrpc,
  type GrpcChannel,
  GrpcError,
  type Target,
} from '@quorate/wire';
import { type Endpoint, parseEndpoint } from './endpoint.ts';
import { describeError } from './errors.ts';
import {
  DIAL_HEAD_START_MS,
  EXCHANGE_PATIENCE_MS,
  KEEPALIVE_TIME_MIN_MS,
  LEAVING_ROUND_MS,
  MAX_RECEIVE_BYTES,
  NO_DEADLINE_CONNECT_MS,
  RECONNECT_MAX_MS,
  RECONNECT_MIN_MS,
} from './limits.ts';

/** Opens a channel; replaceable for tests. */
export type Dial = (target: Target, options: ConnectOptions) => GrpcChannel;

export interface ConnectionOptions {
  readonly endpoints: readonly string[];
  /** TLS settings; also used for endpoints without a scheme. Undefined: plain, unless an endpoint says https. */
  readonly tls: ClientTlsOptions | undefined;
  /** Time for one endpoint to accept; 0 for no limit. */
  readonly dialTimeoutMs: number;
  /** Silence after which an open connection is probed; 0: never. */
  readonly keepaliveTimeMs: number;
  /** Time a probed connection has to answer. */
  readonly keepaliveTimeoutMs: number;
  readonly userAgent: string | undefined;
  readonly dial: Dial | undefined;
}

/** A channel that is ready, and where it leads. */
interface Dialed {
  readonly channel: GrpcChannel;
  readonly endpoint: Endpoint;
}

interface Waiter {
  readonly resolve: (channel: GrpcChannel) => void;
  readonly reject: (error: GrpcError) => void;
  timer: Timer;
}

export class Connection {
  readonly #options: ConnectionOptions;
  readonly #dial: Dial;
  #endpoints: readonly Endpoint[];
  /** Which endpoint is used, or tried first. */
  #index = 0;
  #channel: GrpcChannel | undefined;
  /** Where the channel leads, as the endpoint was written. */
  #channelTo = '';
  /** All that were opened and have not closed: also those that take no new calls, until their last one ends. */
  readonly #open = new Set<GrpcChannel>();
  /** Called when calls go over another channel while the one before is still open: streams on that one may follow. */
  onExchange: (() => void) | undefined;
  /** Each ends a search for an endpoint that answers. */
  readonly #searches = new Set<() => void>();
  /** How many members were left since the round began (performance.now milliseconds). */
  #leftInRound = 0;
  #roundBeganMs = Number.NEGATIVE_INFINITY;
  /** True while #connect runs. */
  #connecting = false;
  /** True while another member is dialed in the place of one that cannot serve. */
  #leaving = false;
  /** Runs while calls wait for that member rather than use the one that is left. */
  #patience: NodeJS.Timeout | undefined;
  #closed = false;
  #lastError: string | undefined;
  readonly #waiters = new Set<Waiter>();

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#dial = options.dial ?? connectGrpc;
    this.#endpoints = options.endpoints.map(parseEndpoint);
  }

  get endpoints(): readonly string[] {
    return this.#endpoints.map((endpoint) => endpoint.text);
  }

  /** Replaces the endpoints; the open channel stays until it is lost. Throws EndpointError. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#endpoints = endpoints.map(parseEndpoint);
    this.#index = 0;
  }

  /** The channel, if one is ready now. */
  get current(): GrpcChannel | undefined {
    return this.#channel?.state === 'ready' ? this.#channel : undefined;
  }

  /** Why the last attempt failed. */
  get lastError(): string | undefined {
    return this.#lastError;
  }

  /**
   * A ready channel. Without a deadline (Infinity) waits for one dial timeout and then rejects with UNAVAILABLE;
   * with one (performance.now milliseconds) rejects with DEADLINE_EXCEEDED when it passes, and with CANCELLED when the
   * signal fires.
   */
  ready(deadlineMs: number, signal?: AbortSignal): Promise<GrpcChannel> {
    const channel = this.current;
    if (channel !== undefined && this.#patience === undefined) return Promise.resolve(channel);
    if (this.#closed) return Promise.reject(closedError());
    if (this.#endpoints.length === 0) {
      return Promise.reject(new GrpcError(GrpcCode.Unavailable, 'no endpoints available'));
    }
    if (signal?.aborted === true) return Promise.reject(abortedError());
    return new Promise((resolve, reject) => {
      const unbounded = deadlineMs === Number.POSITIVE_INFINITY;
      const patience = this.#options.dialTimeoutMs > 0 ? this.#options.dialTimeoutMs : NO_DEADLINE_CONNECT_MS;
      const leftMs = unbounded ? patience : Math.max(0, deadlineMs - performance.now());
      // While there is a channel half of the time is for what is to be done with it.
      const firstMs = channel === undefined ? leftMs : leftMs / 2;
      const giveUp = (): void => {
        this.#waiters.delete(waiter);
        waiter.reject(this.#waitingFailed(unbounded));
      };
      const onAbort = (): void => {
        this.#waiters.delete(waiter);
        waiter.timer.cancel();
        reject(abortedError());
      };
      const useCurrent = (): void => {
        const current = this.current;
        if (current === undefined) waiter.timer = systemClock.setTimer(leftMs - firstMs, giveUp);
        else {
          this.#waiters.delete(waiter);
          waiter.resolve(current);
        }
      };
      const timer = systemClock.setTimer(firstMs, useCurrent);
      const waiter: Waiter = {
        resolve: (ready) => {
          signal?.removeEventListener('abort', onAbort);
          resolve(ready);
        },
        reject: (error) => {
          signal?.removeEventListener('abort', onAbort);
          reject(error);
        },
        timer,
      };
      this.#waiters.add(waiter);
      signal?.addEventListener('abort', onAbort, { once: true });
      if (this.#patience === undefined && !this.#connecting) void this.#connect();
    });
  }

  /**
   * Looks for another member in the place of one that cannot serve, as one without a leader. Calls wait a moment for
   * it; if that takes longer the channel stays in use meanwhile, for its member may recover. Calls under way go on. When
   * all members were left within a short time, the last is kept until that time is over.
   */
  leave(channel: GrpcChannel): void {
    if (this.current !== channel || this.#closed || this.#leaving) return;
    const nowMs = performance.now();
    if (nowMs - this.#roundBeganMs >= LEAVING_ROUND_MS) {
      this.#roundBeganMs = nowMs;
      this.#leftInRound = 0;
    }
    const others = this.#endpoints.filter((endpoint) => endpoint.text !== this.#channelTo);
    if (this.#leftInRound >= others.length) return;
    this.#leftInRound++;
    this.#leaving = true;
    this.#patience = setTimeout(() => this.#goOn(), EXCHANGE_PATIENCE_MS);
    void this.#exchange(channel).finally(() => {
      this.#leaving = false;
      this.#goOn();
    });
  }

  /** Waits for no other member any more: calls use the channel there is, or else the next one. */
  #goOn(): void {
    clearTimeout(this.#patience);
    this.#patience = undefined;
    const channel = this.current;
    if (channel !== undefined) this.#settle((waiter) => waiter.resolve(channel));
    else if (!this.#connecting) void this.#connect();
  }

  /** Goes over to the first other endpoint that answers, if one does. */
  async #exchange(from: GrpcChannel): Promise<void> {
    const dialed = await this.#dialAny(({ text }) => text !== this.#channelTo);
    if (dialed === undefined) return;
    if (this.#channel === from) this.#adopt(dialed);
    else dialed.channel.close();
  }

  /**
   * Dials the endpoints that are wanted in turn, from the present one on, the next also while one keeps silent: its host
   * may be off. Resolves with the first that answers; undefined if none does.
   */
  #dialAny(isWanted: (endpoint: Endpoint) => boolean): Promise<Dialed | undefined> {
    const all = this.#endpoints;
    const inTurn = all.map((_, step) => all[(this.#index + step) % all.length] as Endpoint).filter(isWanted);
    return new Promise((resolve) => {
      const dialing = new Set<GrpcChannel>();
      let headStart: NodeJS.Timeout | undefined;
      let done = false;
      const giveUp = (): void => finish();
      const finish = (dialed?: Dialed): void => {
        done = true;
        this.#searches.delete(giveUp);
        clearTimeout(headStart);
        for (const slower of dialing) slower.close({ force: true });
        resolve(dialed);
      };
      const dialNext = (): void => {
        clearTimeout(headStart);
        const endpoint = inTurn.shift();
        if (endpoint === undefined) {
          if (dialing.size === 0) finish();
          return;
        }
        const failed = (error: unknown): void => {
          if (done) return;
          this.#lastError = `${endpoint.text}: ${describeError(error)}`;
          dialNext();
        };
        let channel: GrpcChannel;
        try {
          channel = this.#openTo(endpoint, Number.POSITIVE_INFINITY);
        } catch (error) {
          // A certificate and a key that do not belong together, for example.
          failed(error);
          return;
        }
        dialing.add(channel);
        headStart = setTimeout(dialNext, DIAL_HEAD_START_MS);
        channel.ready().then(
          () => {
            dialing.delete(channel);
            if (!done) finish({ channel, endpoint });
          },
          (error) => {
            dialing.delete(channel);
            failed(error);
          },
        );
      };
      this.#searches.add(giveUp);
      dialNext();
    });
  }

  /** Opens a channel of its own to one endpoint, for calls that concern that member. */
  async dedicated(endpoint: string, deadlineMs: number): Promise<GrpcChannel> {
    const parsed = parseEndpoint(endpoint);
    let pause = RECONNECT_MIN_MS;
    const patience = deadlineMs === Number.POSITIVE_INFINITY ? NO_DEADLINE_CONNECT_MS : 0;
    const giveUpMs = patience > 0 ? performance.now() + patience : deadlineMs;
    for (let attempt = 0; ; attempt++) {
      if (this.#closed) throw closedError();
      const channel = this.#openTo(parsed, giveUpMs - performance.now());
      try {
        await channel.ready();
        return channel;
      } catch (error) {
        const left = giveUpMs - performance.now();
        // An attempt that the deadline cut short would hide why the earlier ones failed.
        if (attempt === 0 || left > RECONNECT_MIN_MS)
          this.#lastError = `${parsed.text}: ${describeError(error)}`;
        if (this.#closed) continue;
        if (left <= 0) throw this.#waitingFailed(patience > 0);
        await sleep(Math.min(pause, left));
        pause = Math.min(pause * 2, RECONNECT_MAX_MS);
      }
    }
  }

  /** Ends the channel and everything that waits for one. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    clearTimeout(this.#patience);
    for (const giveUp of this.#searches) giveUp();
    for (const channel of this.#open) channel.close({ force: true });
    this.#channel = undefined;
    this.#settle((waiter) => waiter.reject(closedError()));
  }

  get closed(): boolean {
    return this.#closed;
  }

  async #connect(): Promise<void> {
    this.#connecting = true;
    let pause = RECONNECT_MIN_MS;
    while (!this.#closed && this.#waiters.size > 0) {
      const dialed = await this.#dialAny(() => true);
      if (dialed !== undefined) {
        this.#connecting = false;
        this.#adopt(dialed);
        return;
      }
      await sleep(pause);
      pause = Math.min(pause * 2, RECONNECT_MAX_MS);
    }
    this.#connecting = false;
  }

  #adopt({ channel, endpoint }: Dialed): void {
    if (this.#closed) {
      channel.close({ force: true });
      return;
    }
    const left = this.#channel;
    this.#channel = channel;
    this.#channelTo = endpoint.text;
    this.#index = Math.max(0, this.#endpoints.indexOf(endpoint));
    this.#settle((waiter) => waiter.resolve(channel));
    if (left === undefined) return;
    // Calls that were given the channel in this turn still have to be made.
    setImmediate(() => {
      left.close();
      this.onExchange?.();
    });
  }

  #settle(action: (waiter: Waiter) => void): void {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    for (const waiter of waiters) {
      waiter.timer.cancel();
      action(waiter);
    }
  }

  #openTo(endpoint: Endpoint, timeLeftMs: number): GrpcChannel {
    const { tls, dialTimeoutMs, keepaliveTimeMs, keepaliveTimeoutMs, userAgent } = this.#options;
    const secure = endpoint.secure ?? tls !== undefined;
    const limit = dialTimeoutMs > 0 ? dialTimeoutMs : Number.POSITIVE_INFINITY;
    const timeout = Math.min(limit, Math.max(1, timeLeftMs));
    const channel = this.#dial(endpoint.target, {
      tls: secure ? (tls ?? {}) : undefined,
      userAgent,
      maxReceiveBytes: MAX_RECEIVE_BYTES,
      connectTimeoutMs: Number.isFinite(timeout) ? timeout : undefined,
      limits:
        keepaliveTimeMs > 0
          ? { keepaliveIntervalMs: Math.max(KEEPALIVE_TIME_MIN_MS, keepaliveTimeMs), keepaliveTimeoutMs }
          : undefined,
    });
    this.#open.add(channel);
    channel.onClose = (reason) => {
      this.#open.delete(channel);
      if (this.#channel !== channel) return;
      this.#channel = undefined;
      this.#lastError = describeError(reason);
    };
    return channel;
  }

  #waitingFailed(unbounded: boolean): GrpcError {
    const reason = this.#lastError === undefined ? 'no connection yet' : this.#lastError;
    return unbounded
      ? new GrpcError(GrpcCode.Unavailable, `connection error: ${reason}`)
      : new GrpcError(GrpcCode.DeadlineExceeded, `no connection: ${reason}`);
  }
}

function closedError(): GrpcError {
  return new GrpcError(GrpcCode.Canceled, 'the client is closed');
}

function abortedError(): GrpcError {
  return new GrpcError(GrpcCode.Canceled, 'context canceled');
}

/** Resolves after a while; keeps the process alive meanwhile. */
export function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, milliseconds);
  });
}
