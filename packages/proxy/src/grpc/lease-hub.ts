// Coalesces lease keep-alives. Each lease has at most one renewal in flight. Requests that arrive meanwhile share the
// next one, so a client is never given a TTL that started before its request.
import { GrpcCode } from '@quorate/base';
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '@quorate/proto';
import type { ServerStream } from '@quorate/wire';
import { MAX_PENDING_KEEPALIVES } from '../limits.ts';
import type { Hub, HubStream } from './shared-stream.ts';
import { endOnError } from './status.ts';

interface Client {
  readonly stream: ServerStream;
  pending: number;
  halfClosed: boolean;
  writable: boolean;
}

/**
 * The clients that wait for a lease's renewal in flight, and for its next one. A client is listed once for each of its requests.
 */
interface Renewal {
  readonly current: readonly Client[];
  readonly next: Client[];
}

export class LeaseHub implements Hub {
  readonly #stream: Omit<HubStream, 'pause'>;
  readonly #clients = new Set<Client>();
  /** By lease ID, in the order sent. */
  readonly #renewals = new Map<bigint, Renewal>();

  constructor(stream: Omit<HubStream, 'pause'>) {
    this.#stream = stream;
  }

  accept(stream: ServerStream): void {
    const client: Client = { stream, pending: 0, halfClosed: false, writable: true };
    const end = (code?: number, message?: string): void => this.#end(client, code, message);
    this.#clients.add(client);
    stream.onCancel = end;
    stream.onMessage = endOnError({ end }, (bytes) => {
      const { ID } = LeaseKeepAliveRequest.decode(bytes);
      const renewal = this.#renewals.get(ID);
      if (renewal === undefined) this.#renew(ID, [client]);
      else renewal.next.push(client);
      if (++client.pending >= MAX_PENDING_KEEPALIVES || !client.writable) stream.pause();
    });
    stream.onHalfClose = () => {
      client.halfClosed = true;
      this.#proceed(client);
    };
    stream.onDrain = () => {
      client.writable = true;
      this.#proceed(client);
    };
  }

  onOpen(): void {
    for (const [id, { current, next }] of [...this.#renewals]) this.#renew(id, [...current, ...next]);
  }

  onMessage(message: Uint8Array): void {
    const { ID } = LeaseKeepAliveResponse.decode(message);
    const renewal = this.#renewals.get(ID);
    if (renewal === undefined) return;
    this.#renew(ID, renewal.next);
    for (const client of renewal.current) {
      client.pending--;
      client.writable = client.stream.send(message);
      this.#proceed(client);
    }
  }

  onError(code: number, message: string): void {
    // Members handle renewals in order, so a denial concerns the oldest one and no other lease.
    const [oldest] = this.#renewals.values();
    const affected =
      code === GrpcCode.PermissionDenied && oldest !== undefined ? oldest.current : this.#clients;
    for (const client of affected) this.#end(client, code, message);
  }

  #renew(id: bigint, waiting: readonly Client[]): void {
    const current = waiting.filter((client) => this.#clients.has(client));
    this.#renewals.delete(id);
    if (current.length === 0) return;
    this.#renewals.set(id, { current, next: [] });
    this.#stream.send(LeaseKeepAliveRequest.encode({ ID: id }));
  }

  #proceed(client: Client): void {
    if (client.halfClosed && client.pending === 0) this.#end(client);
    else if (client.writable && client.pending < MAX_PENDING_KEEPALIVES) client.stream.resume();
  }

  #end(client: Client, code?: number, message?: string): void {
    client.stream.end(code, message);
    this.#clients.delete(client);
    if (this.#clients.size === 0) this.#stream.close();
  }
}
