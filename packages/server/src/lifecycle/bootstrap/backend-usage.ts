// The backend's usage, cheap enough to check for every write. Writes add to an estimate, and the real size is measured only
// when the estimate reaches the quota. The estimate errs high, because a write's cost exceeds its size on disk and deletions
// are not subtracted.
import type { Backend } from '@quorate/storage';
import type { UsageGauge } from '../../state/apply/quota.ts';

export class BackendUsage implements UsageGauge {
  readonly #backend: Backend;
  #bytes: number;

  constructor(backend: Backend) {
    this.#backend = backend;
    this.#bytes = backend.size().quotaBytes;
  }

  estimateBytes(): number {
    return this.#bytes;
  }

  measureBytes(): number {
    this.#bytes = this.#backend.size().quotaBytes;
    return this.#bytes;
  }

  noteWritten(bytes: number): void {
    this.#bytes += bytes;
  }
}
