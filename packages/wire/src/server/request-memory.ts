// Counts partly received HTTP requests, WebSocket messages and long request heads in the budget that gRPC uses. HTTP/1.1
// has no flow control to slow one client down, so when memory runs short the request that has waited longest is evicted.
import { countRefusal } from '@quorate/base';
import type { SharedBudget } from '../h2/shared-budget.ts';
import { USUAL_HEAD_BYTES } from '../limits.ts';
import type { MemoryShare, RequestMemory } from '../types.ts';

interface Holding {
  bytes: number;
  readonly evict: () => void;
}

export class HttpRequestMemory implements RequestMemory {
  readonly #budget: SharedBudget;
  /** The requests that hold memory, starting with the one that has made no progress for longest. */
  readonly #holdings = new Set<Holding>();
  #heldBytes = 0;

  constructor(budget: SharedBudget) {
    this.#budget = budget;
  }

  share(evict: () => void): MemoryShare {
    const holding: Holding = { bytes: 0, evict };
    return { resize: (bytes) => this.#resize(holding, bytes) };
  }

  #resize(holding: Holding, bytes: number): void {
    // Small requests always pass.
    const counted = bytes > USUAL_HEAD_BYTES ? bytes : 0;
    if (counted === holding.bytes) return;
    const hasGrown = counted > holding.bytes;
    this.#set(holding, counted);
    if (!hasGrown) return;
    // All these requests together have the same limit as one HTTP/2 connection.
    for (const oldest of this.#holdings) {
      if (this.#heldBytes <= this.#budget.shareBytes) break;
      this.#set(oldest, 0);
      countRefusal('request-buffer');
      oldest.evict();
    }
  }

  #set(holding: Holding, bytes: number): void {
    this.#budget.hold(bytes - holding.bytes);
    this.#heldBytes += bytes - holding.bytes;
    holding.bytes = bytes;
    this.#holdings.delete(holding);
    if (bytes > 0) this.#holdings.add(holding);
  }
}
