// The gateway has no TLS settings, so it finds out which kind of health check each member accepts.
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import type { Endpoint } from '@quorate/client';
import { connectTls } from '@quorate/tls';
import { DIAL_OPTIONS } from '@quorate/wire';
import { HttpTransport } from '../http/transport.ts';
import { HEALTH_TIMEOUT_MS, PROBE_KIND_TTL_MS } from '../limits.ts';
import { type Health, type ProbeResult, probeHttp, resultOfError } from './probe.ts';

const TLS_HANDSHAKE_RECORD = 0x16;

export class GatewayProbe {
  // The check sends no secret and only chooses among the configured endpoints. Clients verify the member themselves.
  readonly #transport = new HttpTransport({ rejectUnauthorized: false });
  /** The kinds of health check, most informative first. */
  readonly #kinds: readonly ((endpoint: Endpoint) => Promise<ProbeResult>)[] = [
    (endpoint) => probeHttp(this.#transport, { ...endpoint, secure: false }),
    (endpoint) => probeHttp(this.#transport, { ...endpoint, secure: true }),
    probeTlsHello,
  ];
  /** The kind of check that each member accepts. It is cached because members log every rejected handshake. */
  readonly #accepted = new WeakMap<Endpoint, { readonly kind: number; readonly expiresAtMs: number }>();

  readonly check = async (endpoint: Endpoint): Promise<Health> => {
    const known = this.#accepted.get(endpoint);
    const first = known !== undefined && performance.now() < known.expiresAtMs ? known.kind : 0;
    for (const [kind, probe] of this.#kinds.entries()) {
      if (kind < first) continue;
      const result = await probe(endpoint);
      if (result === 'rejected') continue;
      if (result === 'unknown') this.#accepted.delete(endpoint);
      else if (kind > first)
        this.#accepted.set(endpoint, { kind, expiresAtMs: performance.now() + PROBE_KIND_TTL_MS });
      return result;
    }
    // All three checks were rejected, as by a port that serves only gRPC. That counts as healthy, because a frozen member could
    // not reject them.
    this.#accepted.delete(endpoint);
    return 'healthy';
  };

  close(): void {
    this.#transport.close();
  }
}

/** For members that require a client certificate: starts a handshake and disconnects when the member responds. */
function probeTlsHello({ target }: Endpoint): Promise<ProbeResult> {
  const socket = connect({ ...target, ...DIAL_OPTIONS });
  // The TLS client never sees the response, so the handshake cannot reach the point where the member rejects it.
  const outbound = new Duplex({
    read: () => {},
    write: (bytes, _, done) => socket.write(bytes, () => done()),
  });
  const client = connectTls({ socket: outbound, rejectUnauthorized: false }).on('error', () => {});
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      resolve('unhealthy');
      socket.destroy();
    }, HEALTH_TIMEOUT_MS);
    socket.once('data', (bytes: Buffer) => {
      resolve(bytes[0] === TLS_HANDSHAKE_RECORD ? 'healthy' : 'rejected');
      socket.end();
    });
    socket.on('error', (error) => resolve(resultOfError(error)));
    socket.on('close', () => {
      clearTimeout(timer);
      client.destroy();
      resolve('rejected');
    });
  });
}
