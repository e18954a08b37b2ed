// One stream to a member that all clients with the same identity share. It is reopened when the member is lost.
import { GrpcCode, StringMap, systemClock, type Timer } from '@quorate/base';
import type { ClientStream, GrpcChannel, GrpcError, ServerStream, StreamHandler } from '@quorate/wire';
import { REOPEN_DELAY_MS } from '../limits.ts';
import { hasToken, type Identity, identityOf, isAccepted } from './identity.ts';
import { endOnError, statusOf } from './status.ts';
import { type MemberCaller, memberCaller, type Upstream } from './upstream.ts';

const NO_LEADER = 'etcdserver: no leader';

/** Coalesces the client streams of one identity. */
export interface Hub {
  accept(client: ServerStream): void;
  /** Runs before a stream to this member is opened. Rejects with a GrpcError if the member fails. */
  prepare?(member: MemberCaller): Promise<void>;
  /**
   * Called when a new stream is open. The hub must send its requests again, because the member has no state from the old stream.
   */
  onOpen(): void;
  onMessage(message: Uint8Array): void;
  /** The stream failed in a way that clients must see. It is reopened unless the hub closes it. */
  onError(code: number, message: string): void;
}

/** The hub's end of the stream. */
export interface HubStream {
  /** Does nothing while no stream is open. `onOpen` is called once a new one is. */
  send(message: Uint8Array): void;
  /** Pauses the messages of the current stream. @returns the function that resumes them */
  pause(): () => void;
  /** Call when the last client has left. */
  close(): void;
}

/** The hubs of one RPC, by identity. */
export class Hubs<T extends Hub> {
  readonly active: Map<string, T> = new StringMap();
  readonly handler: StreamHandler;

  constructor(upstream: Upstream, path: string, create: (stream: HubStream) => T) {
    const open = (identity: Identity, { shared }: { readonly shared: boolean }): T => {
      const { hub } = new SharedStream(upstream, path, identity, create, () => {
        if (shared) this.active.delete(identity.key);
      });
      if (shared) this.active.set(identity.key, hub);
      return hub;
    };
    const join = (identity: Identity): T => this.active.get(identity.key) ?? open(identity, { shared: true });
    // A member checks a token only when a stream opens, so the token of an open stream may have expired since. A client
    // whose token is not confirmed gets a stream of its own, on which the member responds as it would without a proxy.
    const joinIfValid = async (client: ServerStream, identity: Identity): Promise<void> => {
      client.pause();
      const isValid = await isAccepted(upstream, identity);
      if (client.cancelled) return;
      (isValid ? join(identity) : open(identity, { shared: false })).accept(client);
      client.resume();
    };
    this.handler = (client) => {
      const fail = (error: unknown): void => client.end(...statusOf(error));
      try {
        const identity = identityOf(client);
        if (hasToken(identity) && this.active.has(identity.key)) joinIfValid(client, identity).catch(fail);
        else join(identity).accept(client);
      } catch (error) {
        fail(error);
      }
    };
  }
}

class SharedStream<T extends Hub> implements HubStream {
  readonly hub: T;
  readonly #upstream: Upstream;
  readonly #path: string;
  readonly #identity: Identity;
  readonly #onClose: () => void;
  #stream: ClientStream | undefined;
  #timer: Timer | undefined;
  #closed = false;

  constructor(
    upstream: Upstream,
    path: string,
    identity: Identity,
    create: (stream: HubStream) => T,
    onClose: () => void,
  ) {
    this.#upstream = upstream;
    this.#path = path;
    this.#identity = identity;
    this.#onClose = onClose;
    this.hub = create(this);
    upstream.moveListeners.add(this.#onMove);
    this.#connect();
  }

  send(message: Uint8Array): void {
    this.#stream?.send(message);
  }

  pause(): () => void {
    const stream = this.#stream;
    stream?.pause();
    return () => {
      if (this.#stream === stream) stream?.resume();
    };
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#upstream.moveListeners.delete(this.#onMove);
    this.#timer?.cancel();
    this.#cancel();
    this.#onClose();
  }

  readonly #onMove = (): void => {
    if (this.#stream === undefined) return;
    this.#cancel();
    this.#connect();
  };

  #connect(): void {
    this.#upstream.channel().then(
      (channel) => this.#prepare(channel),
      ({ code, message }: GrpcError) => {
        // A client that requires a leader prefers an error to waiting for a member.
        if (this.#identity.metadata?.['hasleader'] === 'true') this.hub.onError(code, message);
        this.#reconnect();
      },
    );
  }

  async #prepare(channel: GrpcChannel): Promise<void> {
    if (this.#closed) return;
    try {
      await this.hub.prepare?.(memberCaller(channel, this.#identity.metadata));
      if (this.#upstream.connection.current === channel) {
        this.#open(channel);
        return;
      }
    } catch (error) {
      const [code, message] = statusOf(error);
      this.#upstream.suspect();
      if (message === NO_LEADER) this.hub.onError(code, message);
    }
    this.#reconnect();
  }

  #open(channel: GrpcChannel): void {
    if (this.#closed) return;
    const stream = channel.stream(this.#path, { metadata: this.#identity.metadata });
    const end = (code = 0, message = ''): void => {
      if (this.#stream !== stream) return;
      this.#cancel();
      this.#upstream.suspect();
      const memberLost = code === 0 || code === GrpcCode.Unavailable || code === GrpcCode.Canceled;
      if (!memberLost || message === NO_LEADER) this.hub.onError(code, message);
      this.#reconnect();
    };
    stream.onMessage = endOnError({ end }, (message) => this.hub.onMessage(message));
    stream.onEnd = ({ code, message }) => end(code, message);
    this.#stream = stream;
    this.hub.onOpen();
  }

  #reconnect(): void {
    if (this.#closed || this.#upstream.connection.closed) return;
    this.#timer = systemClock.setTimer(REOPEN_DELAY_MS, () => this.#connect());
  }

  #cancel(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.cancel();
  }
}
