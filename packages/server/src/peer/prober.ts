// Measures a peer's round-trip time and clock drift. Drift matters because leases and TTLs depend on the clock.
import { type Clock, hex64, Throttle } from '@quorate/base';
import type { Logger } from '../contracts/logger.ts';
import type { Call, PeerAnswer, PeerHttpClient } from './http/client.ts';
import { PROBING_PATH } from './http/paths.ts';
import type { UrlPicker } from './http/url-picker.ts';
import { CLOCK_SKEW_WARN_MS, PROBE_INTERVAL_MS, REPORT_INTERVAL_MS, RTT_WEIGHT } from './limits.ts';

export interface ProberOptions {
  readonly peerId: bigint;
  readonly client: PeerHttpClient;
  readonly picker: UrlPicker;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the moving average after each probe. etcd's histogram, and so its latency alert, is based on that. */
  readonly measured: (rttMs: number) => void;
}

/** The response body of `/raft/probing`. */
export function probingBody(wallMs: number): string {
  return `${JSON.stringify({ OK: true, Now: new Date(wallMs).toISOString() })}\n`;
}

export class Prober {
  readonly #options: ProberOptions;
  readonly #fields: Readonly<Record<string, string>>;
  #call: Call | undefined;
  #nextMs: number;
  #rttMs = 0;
  #skewMs = 0;
  #healthy = true;
  readonly #warnings = new Throttle(REPORT_INTERVAL_MS);

  constructor(options: ProberOptions) {
    this.#options = options;
    this.#nextMs = options.clock.nowMs() + PROBE_INTERVAL_MS;
    this.#fields = {
      'round-tripper-name': 'ROUND_TRIPPER_RAFT_MESSAGE',
      'remote-peer-id': hex64(options.peerId),
    };
  }

  /** Average round trip; 0 before the first. */
  get rttMs(): number {
    return this.#rttMs;
  }

  /** The absolute difference between the peer's clock and the local one. */
  get clockSkewMs(): number {
    return this.#skewMs;
  }

  /** Sends a probe if one is due. */
  sweep(nowMs: number): void {
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + PROBE_INTERVAL_MS;
    this.#call?.cancel();
    const { client, picker, clock } = this.#options;
    const startedWallMs = clock.wallMs();
    this.#call = client.ask(
      { method: 'GET', url: picker.pick(), path: PROBING_PATH, timeoutMs: PROBE_INTERVAL_MS },
      (error, response) => {
        this.#call = undefined;
        this.#record(startedWallMs, clock.nowMs() - nowMs, error, response);
      },
    );
  }

  stop(): void {
    this.#call?.cancel();
  }

  #record(
    startedWallMs: number,
    tookMs: number,
    error: Error | undefined,
    response: PeerAnswer | undefined,
  ): void {
    const peerWallMs = response?.status === 200 ? timeOf(response.body) : undefined;
    if (peerWallMs === undefined) {
      const reason = error?.message ?? `unexpected response (status ${response?.status})`;
      if (this.#healthy || this.#mayReport()) {
        this.#options.logger.warn('prober detected unhealthy status', { ...this.#fields, error: reason });
      }
      this.#healthy = false;
      return;
    }
    this.#healthy = true;
    this.#rttMs = this.#rttMs === 0 ? tookMs : this.#rttMs + RTT_WEIGHT * (tookMs - this.#rttMs);
    this.#options.measured(this.#rttMs);
    this.#skewMs = Math.abs(peerWallMs - (startedWallMs + tookMs / 2));
    if (this.#skewMs > CLOCK_SKEW_WARN_MS && this.#mayReport()) {
      this.#options.logger.warn('prober found high clock drift', {
        ...this.#fields,
        'clock-drift': `${this.#skewMs.toFixed(1)}ms`,
        rtt: `${this.#rttMs.toFixed(1)}ms`,
      });
    }
  }

  #mayReport(): boolean {
    return this.#warnings.allows(this.#options.clock.nowMs());
  }
}

function timeOf(body: Buffer): number | undefined {
  try {
    const value = JSON.parse(body.toString('utf8')) as { readonly Now?: unknown };
    const ms = typeof value.Now === 'string' ? Date.parse(value.Now) : Number.NaN;
    return Number.isNaN(ms) ? undefined : ms;
  } catch {
    return undefined;
  }
}
