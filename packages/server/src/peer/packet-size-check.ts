// Finds a link that passes small packets and drops large ones, as a wrong MTU does. Heartbeats cross such a link, while
// entries and TLS handshakes do not. The check runs only after a stream has failed, and its result is only reported.
import type { ClientRequest } from 'node:http';
import { hex64 } from '@quorate/base';
import { packetPadding } from '@quorate/wire';
import type { Logger } from '../contracts/logger.ts';
import type { PeerHttpClient } from './http/client.ts';
import { PROBING_PATH } from './http/paths.ts';
import type { UrlPicker } from './http/url-picker.ts';
import { PROBE_INTERVAL_MS } from './limits.ts';

export interface PacketSizeCheckOptions {
  readonly peerId: bigint;
  readonly client: Pick<PeerHttpClient, 'open'>;
  readonly picker: Pick<UrlPicker, 'pick'>;
  readonly logger: Logger;
}

type Outcome = 'arrived' | 'lost' | 'failed';

export class PacketSizeCheck {
  dropsLargePackets = false;
  readonly #options: PacketSizeCheckOptions;
  #call: ClientRequest | undefined;
  #nextMs: number | undefined;
  #isRunning = false;
  #isStopped = false;
  #checkedFailures = 0;

  constructor(options: PacketSizeCheckOptions) {
    this.#options = options;
  }

  /** Starts a check if the count of failed streams and messages has changed, and repeats it while packets are dropped. */
  sweep(nowMs: number, failures: number): void {
    this.#nextMs ??= nowMs + PROBE_INTERVAL_MS;
    if (this.#isRunning || nowMs < this.#nextMs) return;
    if (failures === this.#checkedFailures && !this.dropsLargePackets) return;
    this.#checkedFailures = failures;
    this.#nextMs = nowMs + PROBE_INTERVAL_MS;
    void this.#check();
  }

  stop(): void {
    this.#isStopped = true;
    this.#call?.destroy();
  }

  async #check(): Promise<void> {
    const { picker, logger, peerId } = this.#options;
    const url = picker.pick();
    this.#isRunning = true;
    // Probe large, small, large. An outage that begins or ends during the check cannot produce these three results.
    const drops =
      (await this.#probe(url, 'large')) === 'lost' &&
      (await this.#probe(url, 'small')) === 'arrived' &&
      (await this.#probe(url, 'large')) === 'lost';
    this.#isRunning = false;
    if (drops && !this.dropsLargePackets) {
      logger.warn('small packets reach the peer but large ones do not; check the MTU of the network', {
        'remote-peer-id': hex64(peerId),
        'remote-peer-url': url,
      });
    }
    this.dropsLargePackets = drops;
  }

  /** A TLS handshake is large itself, so the small probe is plain text. A TLS port shows its arrival by rejecting it. */
  async #probe(url: string, size: 'small' | 'large'): Promise<Outcome> {
    if (this.#isStopped) return 'failed';
    const shape = size === 'large' ? { headers: packetPadding() } : { withoutTls: true };
    const outcome = await new Promise<Outcome>((resolve) => {
      this.#call = this.#options.client.open(
        { method: 'GET', url, path: PROBING_PATH, timeoutMs: PROBE_INTERVAL_MS, ...shape },
        { answered: () => resolve('arrived'), failed: (error) => resolve(outcomeOf(error)) },
      );
      this.#call.end();
    });
    this.#call?.destroy();
    this.#call = undefined;
    return outcome;
  }
}

function outcomeOf({ code = '' }: NodeJS.ErrnoException): Outcome {
  if (code === 'ETIMEDOUT') return 'lost';
  return code === 'ECONNRESET' || code.startsWith('HPE_') ? 'arrived' : 'failed';
}
