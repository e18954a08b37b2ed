// The dialling side: a socket, one HTTP/2 connection, gRPC calls over it.

import { connect as connectNet, isIP, type LookupFunction, type Socket } from 'node:net';
import { type Clock, GrpcCode, isTlsSocket, joinHostPort, systemClock, type Timer } from '@quorate/base';
import { connectTls, describeTlsError } from '@quorate/tls';
import { ClientCall } from './client/client-call.ts';
import { ClientConnection } from './client/client-connection.ts';
import { DIAL_OPTIONS } from './dns/dial-options.ts';
import { DeadlineWheel } from './grpc/deadline-wheel.ts';
import { encodeMetadata } from './grpc/metadata.ts';
import { SocketStallTimer } from './h2/stall-timer.ts';
import { DEFAULT_CLIENT_LIMITS, resolveLimits, SWEEP_INTERVAL_MS, type WireLimits } from './limits.ts';
import { setPausableTimeout } from './pausable-timeout.ts';
import { setTcpKeepalive } from './tcp-keepalive.ts';
import {
  type CallOptions,
  type ChannelState,
  type ClientCallHandle,
  type ClientStream,
  type ConnectOptions,
  type GrpcChannel,
  GrpcError,
  type MessageBytes,
  type UnaryCallback,
} from './types.ts';

export type Target = { readonly host: string; readonly port: number } | { readonly path: string };

const DEFAULT_USER_AGENT = 'grpc-quorate/0.1';
const CONNECT_TIMEOUT_MS = 20_000;

const DIAL_FAILURES: ReadonlyMap<string | undefined, string> = new Map([
  ['ECONNREFUSED', 'connect: connection refused'],
  ['ETIMEDOUT', 'i/o timeout'],
  ['ENOENT', 'connect: no such file or directory'],
  ['ECONNRESET', 'connection closed during the handshake (if the server does not serve TLS, use http://)'],
]);

/** Starts connecting. Calls may be made at once, and are sent when the connection is up. */
export function connectGrpc(target: Target, options: ConnectOptions = {}): GrpcChannel {
  return new Channel(target, options);
}

/** The deadline wheel of each clock, shared by all channels that use the clock. */
const wheels = new WeakMap<Clock, DeadlineWheel>();

function wheelOf(clock: Clock): DeadlineWheel {
  let wheel = wheels.get(clock);
  if (wheel === undefined) {
    wheel = new DeadlineWheel(clock);
    wheels.set(clock, wheel);
  }
  return wheel;
}

const NO_OPTIONS: CallOptions = Object.freeze({});

class Channel implements GrpcChannel {
  state: ChannelState = 'connecting';
  onClose: ((reason: GrpcError) => void) | undefined = undefined;
  readonly #clock: Clock;
  readonly #connection: ClientConnection;
  readonly #socket: Socket;
  readonly #target: string;
  #connected = false;
  #closeReason: GrpcError | undefined;
  #readyWaiters: { resolve: () => void; reject: (error: GrpcError) => void }[] = [];
  #sweepTimer: Timer | undefined;
  /** These timers run until the server's SETTINGS arrive, because a listener that stays silent does not count as connected. */
  readonly #connectTimers: Timer[] = [];

  constructor(target: Target, options: ConnectOptions) {
    this.#clock = options.clock ?? systemClock;
    const overrides = { ...options.limits };
    if (options.maxReceiveBytes !== undefined) {
      Object.assign(overrides, { maxReceiveMessageBytes: options.maxReceiveBytes });
    }
    const limits = resolveLimits(DEFAULT_CLIENT_LIMITS, overrides);
    const hostPort = 'path' in target ? 'localhost' : joinHostPort(target.host, target.port);
    this.#target = 'path' in target ? `unix ${target.path}` : `tcp ${hostPort}`;
    this.#socket = dial(target, options);
    this.#connection = new ClientConnection(this.#socket, {
      limits,
      clock: this.#clock,
      wheel: wheelOf(this.#clock),
      scheme: options.tls === undefined ? 'http' : 'https',
      authority: options.authority ?? hostPort,
      userAgent: options.userAgent ?? DEFAULT_USER_AGENT,
      gzip: options.gzip ?? false,
      onReady: () => this.#onReady(),
      onDraining: () => {
        if (this.state !== 'closed') this.state = 'draining';
      },
      onClosed: (error) => this.#onClosed(error),
    });
    this.#listen(options);
    this.#armSweep(limits);
  }

  get openCalls(): number {
    return this.#connection.openCalls;
  }

  get isNearlyExhausted(): boolean {
    return this.#connection.isNearlyExhausted;
  }

  get bytesReceived(): number {
    return this.#socket.bytesRead;
  }

  ready(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#closeReason !== undefined) reject(this.#closeReason);
      else if (this.state === 'connecting') this.#readyWaiters.push({ resolve, reject });
      else resolve();
    });
  }

  unary(path: string, request: MessageBytes, options?: CallOptions): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.call(
        path,
        request,
        (error, message) => {
          if (error !== null) reject(error);
          else resolve(message as Uint8Array);
        },
        options,
      );
    });
  }

  call(
    path: string,
    request: MessageBytes,
    callback: UnaryCallback,
    options: CallOptions = NO_OPTIONS,
  ): ClientCallHandle {
    const call = this.#create(path, options, callback);
    call.sendLast(request, true);
    return call;
  }

  stream(path: string, options: CallOptions = NO_OPTIONS): ClientStream {
    return this.#create(path, options, undefined);
  }

  close(options: { readonly force?: boolean } = {}): void {
    if (this.state === 'closed') return;
    this.state = 'draining';
    if (options.force === true || (!this.#connected && this.openCalls === 0)) {
      this.#connection.end(new Error('the client connection is closing'));
      this.#socket.destroy();
    } else {
      this.#connection.shutdown();
    }
  }

  #create(path: string, options: CallOptions, callback: UnaryCallback | undefined): ClientCall {
    let deadlineMs = options.deadlineMs ?? Number.POSITIVE_INFINITY;
    if (options.timeoutMs !== undefined) {
      deadlineMs = Math.min(deadlineMs, this.#clock.nowMs() + options.timeoutMs);
    }
    // Bad metadata is the caller's error: thrown here, before anything is sent.
    if (options.metadata !== undefined) encodeMetadata(options.metadata);
    const connection = this.#connection;
    const call = new ClientCall(connection, path, options.metadata, deadlineMs, callback);
    const refusal =
      // Do not send an aborted call: the server would execute it even if it were cancelled immediately.
      (options.signal?.aborted === true ? new GrpcError(GrpcCode.Canceled, 'context canceled') : undefined) ??
      this.#closeReason ??
      (connection.draining || connection.closed || this.state === 'draining'
        ? new GrpcError(GrpcCode.Unavailable, 'the connection is draining')
        : undefined);
    if (refusal !== undefined || !connection.open(call)) {
      // A call always ends asynchronously.
      process.nextTick(() =>
        refusal === undefined
          ? call.abort(GrpcCode.ResourceExhausted, 'too many calls are waiting for a stream')
          : call.abort(refusal.code, refusal.message),
      );
      return call;
    }
    if (deadlineMs !== Number.POSITIVE_INFINITY) connection.wheel.add(call);
    if (options.signal !== undefined) call.watch(options.signal);
    return call;
  }

  #listen(options: ConnectOptions): void {
    const socket = this.#socket;
    const connection = this.#connection;
    let failure: Error | undefined;
    const expire = (): void => {
      failure = this.#connected
        ? new Error('connection error: desc = "error reading server preface: i/o timeout"')
        : new Error('i/o timeout');
      socket.destroy();
    };
    const clock = this.#clock;
    const { connectTimeoutMs = CONNECT_TIMEOUT_MS, connectDeadlineMs = Number.POSITIVE_INFINITY } = options;
    this.#connectTimers.push(setPausableTimeout(clock, connectTimeoutMs, expire));
    if (Number.isFinite(connectDeadlineMs))
      this.#connectTimers.push(clock.setTimer(Math.max(1, connectDeadlineMs - clock.nowMs()), expire));
    socket.on(options.tls === undefined ? 'connect' : 'secureConnect', () => {
      this.#connected = true;
      connection.connectedAtMs = clock.nowMs();
    });
    socket.on('data', (chunk: Buffer) => connection.receive(chunk));
    socket.on('error', (error) => {
      failure ??= error;
    });
    socket.on('close', () => connection.socketClosed(this.#describe(failure)));
    socket.on('end', () => connection.socketClosed(this.#describe(failure)));
  }

  #onReady(): void {
    for (const timer of this.#connectTimers.splice(0)) timer.cancel();
    if (this.state === 'connecting') this.state = 'ready';
    for (const { resolve } of this.#readyWaiters) resolve();
    this.#readyWaiters = [];
  }

  #onClosed(error: Error): void {
    this.state = 'closed';
    for (const timer of this.#connectTimers.splice(0)) timer.cancel();
    this.#sweepTimer?.cancel();
    this.#closeReason = new GrpcError(GrpcCode.Unavailable, error.message);
    for (const { reject } of this.#readyWaiters) reject(this.#closeReason);
    this.#readyWaiters = [];
    this.onClose?.(this.#closeReason);
  }

  /** The error for the calls on a broken connection. It uses grpc-go's message where one exists. */
  #describe(failure: Error | undefined): Error {
    const error = failure ?? new Error('transport is closing');
    const code = (error as NodeJS.ErrnoException).code;
    if (this.#connected) {
      const hungUp = failure === undefined || code === 'ECONNRESET' || code === 'EPIPE';
      if (!hungUp || this.state !== 'connecting') return new Error(describeTlsError(error));
      const hint = isTlsSocket(this.#socket)
        ? 'it may have rejected the client certificate; see its log'
        : 'if it serves TLS, use https://';
      return new Error(
        `connection error: desc = "error reading server preface: ${this.#target} closed the connection (${hint})"`,
      );
    }
    const reason = DIAL_FAILURES.get(failure === undefined ? 'ECONNRESET' : code) ?? describeTlsError(error);
    return new Error(
      `connection error: desc = "transport: Error while dialing dial ${this.#target}: ${reason}"`,
    );
  }

  #armSweep({ keepaliveIntervalMs, keepaliveTimeoutMs, writeStallTimeoutMs }: WireLimits): void {
    const every = Math.max(10, Math.min(SWEEP_INTERVAL_MS, keepaliveIntervalMs / 4, keepaliveTimeoutMs / 4));
    const stall = new SocketStallTimer(this.#socket);
    const sweep = (nowMs: number): void => {
      if (stall.stalledMs(nowMs) > writeStallTimeoutMs)
        this.#socket.destroy(new Error('peer stopped reading'));
      this.#connection.sweep(nowMs);
    };
    const next = (): void => {
      this.#sweepTimer = this.#clock.setTimer(every, () => {
        const nowMs = this.#clock.nowMs();
        // Defer the sweep until pending input has been read, because the silence may be due to a pause of this process.
        this.#clock.defer(() => sweep(nowMs));
        next();
      });
    };
    next();
  }
}

function dial(target: Target, options: ConnectOptions): Socket {
  const address = {
    ...target,
    ...DIAL_OPTIONS,
    ...(options.address !== undefined && { lookup: resolvingTo(options.address) }),
  };
  const socket =
    options.tls === undefined
      ? connectNet(address)
      : connectTls({ ...address, ALPNProtocols: ['h2'], ...serverName(target, options), ...options.tls });
  socket.setNoDelay(true);
  setTcpKeepalive(socket);
  if (options.unref === true) socket.unref();
  return socket;
}

function resolvingTo(address: string): LookupFunction {
  const family = isIP(address);
  return (_host, { all }, done) =>
    process.nextTick(() => (all === true ? done(null, [{ address, family }]) : done(null, address, family)));
}

function serverName(target: Target, options: ConnectOptions): { servername?: string } {
  if (options.tls?.servername !== undefined || 'path' in target) return {};
  // RFC 6066 §3: no addresses as server names.
  return /^[0-9.]+$|:/.test(target.host) ? {} : { servername: target.host };
}
