// Acknowledges pings. grpc-go sends one after every response, to estimate the bandwidth. Acknowledging those together with
// the next response saves a write here and a wake-up in the client for each request.
import { writePingAck } from '../h2/control-frames.ts';
import type { Sender } from '../h2/sender.ts';
import { PROBE_ACK_DELAY_MS, PROBE_ACK_MAX_BYTES } from '../limits.ts';

/** The payload of grpc-go's probes. Keepalive pings have another, and are never delayed. */
export const BANDWIDTH_PROBE: Buffer = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);

export class PingAcks {
  readonly #sender: Sender;
  #timer: NodeJS.Timeout | undefined;
  #isProbePending = false;
  #bytesSentAtPing = 0;

  constructor(sender: Sender) {
    this.#sender = sender;
    sender.beforeFlush = this.#writePending;
  }

  acknowledge(payload: Buffer): void {
    const { bytesSent } = this.#sender.out;
    const mayWait =
      bytesSent - this.#bytesSentAtPing < PROBE_ACK_MAX_BYTES && payload.equals(BANDWIDTH_PROBE);
    this.#bytesSentAtPing = bytesSent;
    this.#writePending();
    if (mayWait) {
      this.#isProbePending = true;
      this.#timer = this.#timer?.refresh() ?? setTimeout(this.#writePending, PROBE_ACK_DELAY_MS).unref();
    } else writePingAck(this.#sender, payload);
  }

  readonly #writePending = (): void => {
    if (!this.#isProbePending) return;
    this.#isProbePending = false;
    writePingAck(this.#sender, BANDWIDTH_PROBE);
  };
}
