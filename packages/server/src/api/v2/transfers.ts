// Bounds the memory of large v2 request bodies and responses. When it runs short, stalled clients are disconnected; if
// that is not enough, large requests are refused. Small requests, deletes and responses to applied writes always pass.
import { countRefusal, EtcdError, GrpcCode } from '@quorate/base';
import type { V2Response } from '../dispatch/v2-call.ts';
import { maxTransferBytes, stalledTransferMs, transferPieceBytes } from './limits.ts';

export const transfersFull = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: too many large v2 requests in progress for the memory of this member; retry later',
);

/** A buffer that is charged to the budget. An event's text is shared by its watchers, and is charged once. */
interface Held {
  readonly length: number;
}

export class Transfers {
  readonly #nowMs: () => number;
  readonly #maxBytes: number;
  /** Ordered by last progress. `sinceMs` is undefined while the client is waiting for the server. */
  readonly #holders = new Map<V2Response, { readonly held: Held; sinceMs: number | undefined }>();
  readonly #references = new Map<Held, number>();
  #heldBytes = 0;

  constructor(nowMs: () => number, maxBytes = maxTransferBytes) {
    this.#nowMs = nowMs;
    this.#maxBytes = maxBytes;
  }

  /** Disconnects stalled clients until `bytes` fit the budget. @returns whether they fit */
  makeRoom(bytes: number): boolean {
    if (bytes <= transferPieceBytes) return true;
    for (const [response, { sinceMs }] of this.#holders) {
      if (this.#heldBytes + bytes <= this.#maxBytes) break;
      if (sinceMs === undefined) continue;
      if (this.#nowMs() - sinceMs < stalledTransferMs) return false;
      this.release(response);
      countRefusal('v2-transfers');
      response.destroy?.();
    }
    return this.#heldBytes === 0 || this.#heldBytes + bytes <= this.#maxBytes;
  }

  /** Charges a request body that has grown to `bytes` to the budget, until its response closes. @returns whether it fits */
  admitBody(response: V2Response, bytes: number): boolean {
    if (bytes <= transferPieceBytes) return true;
    if (!this.release(response)) response.on('close', () => this.release(response));
    // Charge four times its size: for the text, the log entry, and the new and the old value in the response.
    const held = { length: 4 * bytes };
    if (!this.makeRoom(held.length)) return false;
    this.hold(response, held);
    return true;
  }

  /** Stops the stall timer once the body has arrived: a slow proposal does not mean that the client has stalled. */
  bodyReceived(response: V2Response): void {
    const holder = this.#holders.get(response);
    if (holder !== undefined) holder.sinceMs = undefined;
  }

  /** Notes that an exchange has made progress, and what it holds now. */
  hold(response: V2Response, held: Held): void {
    this.release(response);
    this.#holders.set(response, { held, sinceMs: this.#nowMs() });
    const references = this.#references.get(held) ?? 0;
    this.#references.set(held, references + 1);
    if (references === 0) this.#heldBytes += held.length;
  }

  /** @returns whether the exchange held anything */
  release(response: V2Response): boolean {
    const held = this.#holders.get(response)?.held;
    if (held === undefined) return false;
    this.#holders.delete(response);
    const references = (this.#references.get(held) as number) - 1;
    if (references > 0) this.#references.set(held, references);
    else {
      this.#references.delete(held);
      this.#heldBytes -= held.length;
    }
    return true;
  }

  /** Sends a whole body. */
  end(response: V2Response, body: string): void {
    if (body.length <= transferPieceBytes) response.end(body);
    else if (new PacedWriter(this, response, () => response.end()).write(body)) response.end();
  }
}

/** Writes at the client's pace, so that the connection never holds its own copy of a large body. */
export class PacedWriter {
  readonly #transfers: Transfers;
  readonly #response: V2Response;
  #body: Uint8Array | undefined;
  #sent = 0;

  /** `onDrain` is called when the output has drained after a `write` that returned false. */
  constructor(transfers: Transfers, response: V2Response, onDrain: () => void) {
    this.#transfers = transfers;
    this.#response = response;
    response.on('close', () => transfers.release(response));
    response.on('drain', () => {
      if (this.#pump()) onDrain();
    });
  }

  /** @returns whether more may be written now */
  write(body: string | Uint8Array): boolean {
    if (body.length <= transferPieceBytes) return this.#response.write(body);
    this.#body = typeof body === 'string' ? Buffer.from(body) : body;
    this.#sent = 0;
    return this.#pump();
  }

  #pump(): boolean {
    const body = this.#body;
    if (body === undefined) return true;
    while (this.#sent < body.length && !this.#response.destroyed) {
      const piece = body.subarray(this.#sent, this.#sent + transferPieceBytes);
      this.#sent += piece.length;
      if (this.#response.write(piece)) continue;
      this.#transfers.hold(this.#response, body);
      return false;
    }
    this.#body = undefined;
    this.#transfers.release(this.#response);
    return true;
  }
}
