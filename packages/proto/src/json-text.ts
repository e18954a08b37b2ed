/** Builds JSON text. Short ASCII parts are gathered as bytes, because a string for each costs more than all else in a long list. */
import { asBuffer } from '@quorate/base';

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const PADDING = 0x3d;
/** Node.js's encoder is faster from this length on. */
const NATIVE_BASE64_BYTES = 192;
const PENDING_BYTES = 16 * 1024;

let shared: Buffer | undefined;

/** All instances share one buffer, so each must be finished before the next is made. */
export class JsonText {
  readonly #pending: Buffer;
  #length = 0;
  #text = '';

  constructor() {
    shared ??= Buffer.allocUnsafeSlow(PENDING_BYTES);
    this.#pending = shared;
  }

  /** Appends a name, a number or punctuation. */
  ascii(text: string): void {
    const pending = this.#pending;
    let at = this.#reserve(text.length);
    for (let from = 0; from < text.length; from++) pending[at++] = text.charCodeAt(from);
    this.#length = at;
  }

  /** Appends any text. */
  string(text: string): void {
    this.#flush();
    this.#text += text;
  }

  base64(bytes: Uint8Array): void {
    const { length } = bytes;
    if (length >= NATIVE_BASE64_BYTES) {
      this.string(asBuffer(bytes).toString('base64'));
      return;
    }
    const pending = this.#pending;
    let at = this.#reserve(2 * length + 2);
    for (let from = 0; from < length; from += 3) {
      const left = length - from;
      const second = left > 1 ? (bytes[from + 1] as number) : 0;
      const bits =
        ((bytes[from] as number) << 16) | (second << 8) | (left > 2 ? (bytes[from + 2] as number) : 0);
      pending[at++] = BASE64.charCodeAt(bits >> 18);
      pending[at++] = BASE64.charCodeAt((bits >> 12) & 63);
      pending[at++] = left > 1 ? BASE64.charCodeAt((bits >> 6) & 63) : PADDING;
      pending[at++] = left > 2 ? BASE64.charCodeAt(bits & 63) : PADDING;
    }
    this.#length = at;
  }

  finish(): string {
    this.#flush();
    return this.#text;
  }

  /** @returns where that many bytes may be written */
  #reserve(bytes: number): number {
    if (this.#length + bytes > PENDING_BYTES) this.#flush();
    return this.#length;
  }

  #flush(): void {
    this.#text += this.#pending.toString('latin1', 0, this.#length);
    this.#length = 0;
  }
}
