/**
 * One live channel to any address of the endpoints. It reconnects when the channel is lost, to the same address first, and
 * fails over when the member cannot serve. Calls wait here for a channel, each up to its own deadline.
 */
import {
  addAbortListener,
  Backoff,
  CallerContext,
  GrpcCode,
  inCallerContext,
  removeAbortListener,
  sleep,
  systemClock,
  type Timer,
} from '@quorate/base';
import {
  type ClientTlsOptions,
  type ConnectOptions,
  connectGrpc,
  type GrpcChannel,
  GrpcError,
  setPausableTimeout,
  type Target,
} from '@quorate/wire';
import {
  FAILOVER_WAIT_MS,
  LEAVING_ROUND_MS,
  MAX_RECEIVE_BYTES,
  NO_DEADLINE_CONNECT_MS,
  RECONNECT_MAX_MS,
  RECONNECT_MIN_MS,
  RETURN_AFTER_MS,
} from '../common/limits.ts';
import { isFixedTls, readTls, type TlsSource } from '../common/secrets.ts';
import { sharedController } from '../common/shared-controller.ts';
import { type Address, AddressBook, isSameAddress } from './addresses.ts';
import { openChannel } from './channel.ts';
import { type Dialed, dialAny, type Search } from './dial-any.ts';
import { dialOne } from './dial-one.ts';
import { parseEndpoint } from './endpoint.ts';
import { describeError } from './errors.ts';
import type { ConnectionEvent } from './events.ts';
import { ChannelHealth, checkHealth } from './health.ts';
import { noteOpening } from './idle-check.ts';
import { ProcessHold } from './process-hold.ts';

/** Opens a channel; replaceable for tests. */
export type Dial = (target: Target, options: ConnectOptions) => GrpcChannel;

export interface ConnectionOptions {
  readonly endpoints: readonly string[];
  /** TLS settings; also used for endpoints without a scheme. Undefined: plain, unless an endpoint says https. */
  readonly tls: TlsSource | undefined;
  /** Time for one endpoint to accept; 0 for no limit. */
  readonly dialTimeoutMs: number;
  /** Silence after which an open connection is probed; 0: never. */
  readonly keepaliveTimeMs: number;
  /** Time a probed connection has to answer. */
  readonly keepaliveTimeoutMs: number;
  readonly userAgent: string | undefined;
  readonly dial: Dial | undefined;
  /** Interval of health checks on channels with open calls. Default: no checks. */
  readonly healthCheckIntervalMs?: number | undefined;
  /** Whether to return to the first address after a failover, once its member is healthy. */
  readonly returnsHome?: boolean | undefined;
  /** Sockets do not keep the process alive; the owner uses `hold` instead. */
  readonly unref?: boolean | undefined;
  readonly onEvent?: ((event: ConnectionEvent) => void) | undefined;
}

/**
 * The addresses that a search may choose:
 * - `any`: all, starting with the one last used.
 * - `others`: all but the one last used.
 * - `healthy`: any whose member passes a health check. The one last used comes last, because a load balancer there may pick
 *   another member.
 * - `home`: only the one to which the client first connected, if it is healthy.
 * - `same`: only the one last used, if it is healthy.
 */
type Candidates = 'any' | 'others' | 'healthy' | 'home' | 'same';

export interface Move {
  /** The client is returning to its first member or replacing a channel, and has found nothing wrong with the previous one. */
  readonly isPlanned: boolean;
}

interface Waiter {
  readonly resolve: (channel: GrpcChannel) => void;
  readonly reject: (error: GrpcError) => void;
  timer: Timer;
}

export class Connection {
  readonly #options: ConnectionOptions;
  readonly #context = new CallerContext();
  readonly #dial: Dial;
  readonly hold = new ProcessHold();
  #book: AddressBook;
  /** The TLS settings as last read from the options. They are read before any channel is opened. */
  #tls: ClientTlsOptions | undefined;
  #channel: GrpcChannel | undefined;
  /** The address of the current or last channel. */
  #address: Address | undefined;
  /** The address of the first channel. Returning to it restores the spread that clients had before a restart or an outage. */
  #home: Address | undefined;
  #returnTimer: Timer | undefined;
  readonly #health = new WeakMap<GrpcChannel, ChannelHealth>();
  /** All open channels, including those that take no new calls and stay open until their last call ends. */
  readonly #open = new Set<GrpcChannel>();
  /** Called when calls move to another channel while the previous one is still open, so that its streams can follow. */
  onExchange: ((move: Move) => void) | undefined;
  readonly #end = sharedController();
  /**
   * How many members the client has left in the current `LEAVING_ROUND_MS`, and when that round began (performance.now
   * milliseconds).
   */
  #leftInRound = 0;
  #roundBeganMs = Number.NEGATIVE_INFINITY;
  /** True while #connect runs. */
  #connecting = false;
  /** True while another member is dialed to replace one that cannot serve. */
  #leaving = false;
  /** Runs while calls wait for that member instead of using the one being left. */
  #failoverWait: Timer | undefined;
  /** True while #replace runs. */
  #replacing = false;
  #closed = false;
  #lastError: string | undefined;
  readonly #waiters = new Set<Waiter>();

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#dial = inCallerContext(options.dial ?? connectGrpc);
    this.#book = new AddressBook(options.endpoints.map(parseEndpoint));
  }

  get endpoints(): readonly string[] {
    return this.#book.endpoints.map((endpoint) => endpoint.text);
  }

  /** Replaces the endpoints; the open channel stays until it is lost. Throws EndpointError. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#book = new AddressBook(endpoints.map(parseEndpoint));
  }

  /** The channel, if one is ready now. */
  get current(): GrpcChannel | undefined {
    return this.#channel?.state === 'ready' ? this.#channel : undefined;
  }

  /** The endpoint of the current or last channel. */
  get endpoint(): string | undefined {
    return this.#address?.endpoint.text;
  }

  /** Whether there is more than one address to choose from. */
  get hasAlternative(): boolean {
    return this.#book.addresses.length > 1;
  }

  /** Whether the channel's member failed its last health check. */
  isUnhealthy(channel: GrpcChannel): boolean {
    return this.#health.get(channel)?.failure !== undefined;
  }

  /** Calls the listener once the channel is unhealthy and no longer in use. Returns a function that unsubscribes. */
  onAbandon(channel: GrpcChannel, listener: (error: GrpcError) => void): () => void {
    return this.#health.get(channel)?.onAbandon(listener) ?? (() => {});
  }

  /** Why calls cannot be served at the moment, as far as the connection knows. */
  get obstacle(): string | undefined {
    if (this.current !== undefined) return this.#health.get(this.current)?.failure;
    if (this.#book.endpoints.length === 0) return 'no endpoints available';
    return this.#connecting ? `no connection: ${this.#lastError ?? 'no endpoint responds'}` : undefined;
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
    if (channel !== undefined && this.#failoverWait === undefined) return Promise.resolve(channel);
    if (this.#closed) return Promise.reject(closedError());
    if (this.#book.endpoints.length === 0) {
      return Promise.reject(new GrpcError(GrpcCode.Unavailable, 'no endpoints available'));
    }
    if (signal?.aborted === true) return Promise.reject(abortedError());
    this.hold.acquire();
    return new Promise<GrpcChannel>((resolve, reject) => {
      const unbounded = deadlineMs === Number.POSITIVE_INFINITY;
      const connectWaitMs =
        this.#options.dialTimeoutMs > 0 ? this.#options.dialTimeoutMs : NO_DEADLINE_CONNECT_MS;
      const leftMs = unbounded ? connectWaitMs : Math.max(0, deadlineMs - performance.now());
      // If there is a channel to fall back to, wait only half of the time, and leave the rest for the call itself.
      const firstMs = channel === undefined ? leftMs : leftMs / 2;
      const setTimer = (delayMs: number, fn: () => void): Timer =>
        unbounded && delayMs > 0
          ? setPausableTimeout(systemClock, delayMs, fn)
          : systemClock.setTimer(delayMs, fn);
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
        if (current === undefined) waiter.timer = setTimer(leftMs - firstMs, giveUp);
        else {
          this.#waiters.delete(waiter);
          waiter.resolve(current);
        }
      };
      const timer = setTimer(firstMs, useCurrent);
      const waiter: Waiter = {
        resolve: (ready) => {
          removeAbortListener(signal, onAbort);
          resolve(ready);
        },
        reject: (error) => {
          removeAbortListener(signal, onAbort);
          reject(error);
        },
        timer,
      };
      this.#waiters.add(waiter);
      addAbortListener(signal, onAbort);
      if (this.#failoverWait === undefined && !this.#connecting) void this.#connect();
    }).finally(() => this.hold.release());
  }

  /**
   * Looks for another member to replace one that cannot serve, for example because it has no leader. New calls wait briefly for
   * the replacement, and then use the current channel meanwhile, because its member may recover. Calls in flight continue. Once
   * every member has been left within `LEAVING_ROUND_MS`, the last one is kept until that time is over.
   */
  leave(channel: GrpcChannel): void {
    if (this.current !== channel || this.#closed || this.#leaving) return;
    const nowMs = performance.now();
    if (nowMs - this.#roundBeganMs >= LEAVING_ROUND_MS) {
      this.#roundBeganMs = nowMs;
      this.#leftInRound = 0;
    }
    const others = this.#book.addresses.filter((address) => !isSameAddress(address, this.#address));
    // With a host name, allow one search even if no other address is known, because the name may have gained one.
    if (this.#leftInRound >= Math.max(others.length, this.#address?.ip === undefined ? 0 : 1)) return;
    this.#leftInRound++;
    void this.#exchange(channel, 'others');
  }

  /** Stops waiting for another member. Calls use the current channel, or the next one if there is none. */
  #goOn(): void {
    this.#failoverWait?.cancel();
    this.#failoverWait = undefined;
    const channel = this.current;
    if (channel !== undefined) this.#settle((waiter) => waiter.resolve(channel));
    else if (!this.#connecting) void this.#connect();
  }

  async #exchange(from: GrpcChannel, candidates: Candidates): Promise<void> {
    this.#leaving = true;
    this.#failoverWait = systemClock.setTimer(FAILOVER_WAIT_MS, () => this.#goOn());
    const dialed = await this.#search(candidates);
    if (dialed !== undefined && this.#channel === from) this.#adopt(dialed);
    else dialed?.channel.close();
    this.#leaving = false;
    this.#goOn();
  }

  #search(candidates: Candidates): Promise<Dialed | undefined> {
    const addresses: Search['addresses'] = async () => {
      try {
        this.#tls = await this.#context.run(() => readTls(this.#options.tls));
      } catch (error) {
        this.#lastError = describeError(error);
        return [];
      }
      await this.#book.refresh();
      const all = this.#book.addresses;
      if (candidates === 'home') return all.filter((address) => isSameAddress(address, this.#home));
      const index = all.findIndex((address) => isSameAddress(address, this.#address));
      if (index === -1) return all;
      const last = all.slice(index, index + 1);
      const others = [...all.slice(index + 1), ...all.slice(0, index)];
      return { any: [...last, ...others], same: last, others, healthy: [...others, ...last] }[candidates];
    };
    return dialAny({
      addresses,
      open: (address) => this.#openTo(address, Number.POSITIVE_INFINITY),
      verify: candidates === 'any' || candidates === 'others' ? undefined : checkHealth,
      onFailure: ({ endpoint }, error) => {
        this.#lastError = `${endpoint.text}: ${describeError(error)}`;
      },
      signal: this.#end.signal,
    });
  }

  /** Opens a dedicated channel to one endpoint, for calls that concern that member. */
  async dedicated(endpoint: string, deadlineMs: number): Promise<GrpcChannel> {
    const parsed = parseEndpoint(endpoint);
    const { tls } = this.#options;
    this.#tls = isFixedTls(tls)
      ? tls
      : await this.#context
          .run(() => readTls(tls))
          .catch((error: unknown) => {
            throw new GrpcError(GrpcCode.Unavailable, describeError(error));
          });
    const channel = await dialOne(deadlineMs, {
      open: (leftMs) => this.#openTo({ endpoint: parsed, ip: undefined }, leftMs, deadlineMs),
      onFailure: (error) => {
        this.#lastError = `${parsed.text}: ${describeError(error)}`;
      },
      signal: this.#end.signal,
    });
    if (channel !== undefined) return channel;
    throw this.#closed ? closedError() : this.#waitingFailed(deadlineMs === Number.POSITIVE_INFINITY);
  }

  /** Ends the channel and everything that waits for one. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#failoverWait?.cancel();
    this.#returnTimer?.cancel();
    this.#end.abort();
    this.hold.close();
    for (const channel of this.#open) channel.close({ force: true });
    this.#channel = undefined;
    this.#settle((waiter) => waiter.reject(closedError()));
  }

  /** Closes, and opens one more channel to the member that was in use, if any. The caller closes that channel. */
  closeAndRedial(timeoutMs: number): GrpcChannel | undefined {
    const address = this.current && this.#address;
    this.close();
    return address && this.#openTo(address, timeoutMs);
  }

  get closed(): boolean {
    return this.#closed;
  }

  async #connect(): Promise<void> {
    this.#connecting = true;
    const backoff = new Backoff(RECONNECT_MIN_MS, RECONNECT_MAX_MS);
    while (!this.#closed && this.#waiters.size > 0) {
      const dialed = await this.#search('any');
      if (dialed !== undefined) {
        this.#connecting = false;
        this.#adopt(dialed);
        return;
      }
      await sleep(systemClock, backoff.nextMs());
    }
    this.#connecting = false;
  }

  #adopt({ channel, address }: Dialed, move: Move = { isPlanned: false }): void {
    if (this.#closed) {
      channel.close({ force: true });
      return;
    }
    const left = this.#channel;
    const failure = left && this.#health.get(left)?.failure;
    const isReplacement =
      left?.isNearlyExhausted === true && failure === undefined && isSameAddress(address, this.#address);
    if (left !== undefined && !isReplacement) this.#report('disconnected', failure ?? 'failover');
    this.#channel = channel;
    this.#address = address;
    this.#home ??= address;
    this.#planReturn();
    this.#monitor(channel);
    noteOpening(channel);
    this.#settle((waiter) => waiter.resolve(channel));
    if (!isReplacement) this.#report('connected');
    if (left === undefined) return;
    // Deferred, because the calls that were given the old channel in this turn have not been sent yet.
    setImmediate(() => {
      this.#retire(left);
      this.onExchange?.(move);
    });
  }

  #planReturn(): void {
    const { healthCheckIntervalMs = 0, returnsHome = false } = this.#options;
    this.#returnTimer?.cancel();
    if (!returnsHome) return;
    const home = this.#book.addresses.find((address) => isSameAddress(address, this.#home));
    if (
      this.#closed ||
      healthCheckIntervalMs <= 0 ||
      home === undefined ||
      isSameAddress(home, this.#address)
    )
      return;
    const delayMs = RETURN_AFTER_MS * (1 + Math.random());
    this.#returnTimer = systemClock.setTimer(delayMs, () => void this.#returnHome());
  }

  async #returnHome(): Promise<void> {
    if (!(await this.#moveTo('home'))) this.#planReturn();
  }

  /** Replaces a channel before it runs out of stream IDs, because the health checks for the calls that remain on it need some. */
  async #replace(): Promise<void> {
    this.#replacing = true;
    await this.#moveTo('same');
    this.#replacing = false;
  }

  /**
   * Moves to a new channel in the background: new calls do not wait, and calls in flight finish on the old one. Returns whether
   * it moved.
   */
  async #moveTo(candidates: Candidates): Promise<boolean> {
    const from = this.current;
    const dialed = from === undefined ? undefined : await this.#search(candidates);
    if (dialed === undefined || this.current !== from || this.#leaving) {
      dialed?.channel.close();
      return false;
    }
    this.#adopt(dialed, { isPlanned: true });
    return true;
  }

  #monitor(channel: GrpcChannel): void {
    const { healthCheckIntervalMs = 0 } = this.#options;
    if (healthCheckIntervalMs <= 0) return;
    let wasHealthy = true;
    const health: ChannelHealth = new ChannelHealth(channel, healthCheckIntervalMs, () => {
      if (this.current !== channel) {
        this.#retire(channel);
        return;
      }
      const isHealthy = health.failure === undefined;
      if (isHealthy !== wasHealthy) this.#report(isHealthy ? 'healthy' : 'unhealthy', health.failure);
      wasHealthy = isHealthy;
      if (!isHealthy && !this.#leaving) void this.#exchange(channel, 'healthy');
      if (isHealthy && channel.isNearlyExhausted === true && !this.#replacing) void this.#replace();
    });
    this.#health.set(channel, health);
  }

  /** A channel that is no longer in use stays open for health checks while calls remain on it. */
  #retire(channel: GrpcChannel): void {
    const health = this.#health.get(channel);
    if (health?.failure !== undefined) health.abandon();
    else if (health === undefined || channel.openCalls === 0) channel.close();
  }

  #report(type: ConnectionEvent['type'], reason?: string): void {
    if (this.#address === undefined) return;
    const event = { type, endpoint: this.#address.endpoint.text, address: this.#address.ip, reason };
    // Deferred, so that a listener cannot call back into a change of state.
    queueMicrotask(() => this.#context.run(() => this.#options.onEvent?.(event)));
  }

  #settle(action: (waiter: Waiter) => void): void {
    const waiters = [...this.#waiters];
    this.#waiters.clear();
    for (const waiter of waiters) {
      waiter.timer.cancel();
      action(waiter);
    }
  }

  #openTo({ endpoint, ip }: Address, timeLeftMs: number, connectDeadlineMs?: number): GrpcChannel {
    const { dialTimeoutMs, userAgent } = this.#options;
    const limit = dialTimeoutMs > 0 ? dialTimeoutMs : Number.POSITIVE_INFINITY;
    const timeout = Math.min(limit, Math.max(1, timeLeftMs));
    const settings = { ...this.#options, tls: this.#tls };
    const channel = openChannel(this.#dial, endpoint, settings, {
      address: ip,
      unref: this.#options.unref,
      userAgent,
      maxReceiveBytes: MAX_RECEIVE_BYTES,
      connectTimeoutMs: Number.isFinite(timeout) ? timeout : undefined,
      connectDeadlineMs,
    });
    this.#open.add(channel);
    channel.onClose = (reason) => {
      this.#open.delete(channel);
      if (this.#channel !== channel) return;
      this.#channel = undefined;
      this.#lastError = describeError(reason);
      if (!this.#closed) this.#report('disconnected', reason.message);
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
