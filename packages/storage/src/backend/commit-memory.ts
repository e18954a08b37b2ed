// The buffers that carry commits to the writer thread. Each is transferred, so only one thread can see it.
import { markReleased } from '@quorate/base';
import {
  commitBufferGrowth,
  maxCommitBufferSlack,
  maxFreeCommitBuffers,
  maxReusedCommitBytes,
  minCommitBufferBytes,
} from './limits.ts';

export class CommitMemory {
  #free: ArrayBuffer[] = [];

  /** An uninitialized buffer of at least `bytes`. */
  take(bytes: number): ArrayBuffer {
    if (bytes > maxReusedCommitBytes) return Buffer.allocUnsafeSlow(bytes).buffer;
    const roomy = Math.max(minCommitBufferBytes, Math.ceil(bytes * commitBufferGrowth));
    const wanted = Math.min(roomy, maxReusedCommitBytes);
    for (let buffer = this.#free.pop(); buffer !== undefined; buffer = this.#free.pop()) {
      if (buffer.byteLength >= bytes && buffer.byteLength <= wanted * maxCommitBufferSlack) return buffer;
    }
    return Buffer.allocUnsafeSlow(wanted).buffer;
  }

  give(buffer: ArrayBuffer): void {
    markReleased(new Uint8Array(buffer));
    if (this.#free.length < maxFreeCommitBuffers) this.#free.push(buffer);
  }

  /** Drops the large buffers. Call when no further commit is due. */
  shrink(): void {
    this.#free = this.#free.filter(
      ({ byteLength }) => byteLength <= minCommitBufferBytes * maxCommitBufferSlack,
    );
  }
}
