// Encodes one WatchResponse for many watchers of a stream, where only the watch ID differs. The message is encoded once
// and replicated by doubling, then the IDs are patched in, which costs a few bytes per watcher.
import { PREFIX_BYTES, writeMessagePrefix } from '@quorate/wire';
import { repeatedMessageBytes } from '../limits.ts';

/** Bytes are valid until the next call. */
export class RepeatedMessage {
  readonly #piece = Buffer.allocUnsafeSlow(repeatedMessageBytes);

  /** How many messages of `messageBytes` fit the buffer. */
  static atOnce(messageBytes: number): number {
    return Math.floor(repeatedMessageBytes / (PREFIX_BYTES + messageBytes));
  }

  /**
   * One message per ID field: gRPC prefix, `header`, the ID field and `body`. The ID fields must have equal lengths,
   * and there must be at most `atOnce` of them.
   */
  layOut(header: Uint8Array, idFields: readonly string[], body: Uint8Array): Uint8Array {
    const out = this.#piece;
    const idBytes = (idFields[0] as string).length;
    const idAt = PREFIX_BYTES + header.length;
    const stride = idAt + idBytes + body.length;
    const total = stride * idFields.length;
    writeMessagePrefix(out, 0, stride - PREFIX_BYTES);
    out.set(header, PREFIX_BYTES);
    out.set(body, idAt + idBytes);
    for (let done = stride; done < total; done *= 2) {
      out.copyWithin(done, 0, Math.min(done, total - done));
    }
    let at = idAt;
    for (let i = 0; i < idFields.length; i++) {
      const field = idFields[i] as string;
      for (let b = 0; b < idBytes; b++) out[at + b] = field.charCodeAt(b);
      at += stride;
    }
    return out.subarray(0, total);
  }
}
