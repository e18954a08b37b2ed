// Streams a large listing with backpressure, one slice per event loop turn.

import { countRefusal, coverageMark } from '@quorate/base';
import { inlineListingNodes, type ListingJob } from '@quorate/v2store';
import type { V2Response } from '../dispatch/v2-call.ts';
import { maxTransferBytes } from './limits.ts';
import type { V2Needs } from './needs.ts';
import { PacedWriter, type Transfers } from './transfers.ts';

export class Listings {
  readonly #needs: V2Needs;
  readonly #transfers: Transfers;
  /** Listings under way, each with the store's `releasedBytes` at its start. */
  readonly #open = new Map<V2Response, number>();

  constructor(needs: V2Needs, transfers: Transfers) {
    this.#needs = needs;
    this.#transfers = transfers;
  }

  /** Sends the body of a listing whose headers were written. */
  serve(response: V2Response, job: ListingJob): void {
    this.#disconnectOutdated();
    this.#open.set(response, this.#needs.store.releasedBytes);
    let isComplete = false;
    const next = (): void => {
      if (!this.#open.has(response)) return;
      if (isComplete) {
        this.#open.delete(response);
        response.end('\n');
        return;
      }
      if (job.nodeCount > 0) coverageMark('a v2 listing continues in a later turn');
      const before = job.nodeCount;
      isComplete = job.step(inlineListingNodes);
      response.countKeys?.(job.nodeCount - before);
      if (writer.write(job.take())) later();
    };
    const later = (): void => this.#needs.clock.defer(next);
    const writer = new PacedWriter(this.#transfers, response, later);
    response.on('close', () => {
      this.#open.delete(response);
      job.cancel();
    });
    next();
  }

  /** A listing pins its snapshot of the tree. Disconnects slow clients whose snapshots retain too much old data. */
  #disconnectOutdated(): void {
    for (const [response, releasedBytes] of this.#open) {
      if (this.#needs.store.releasedBytes - releasedBytes <= maxTransferBytes) return;
      countRefusal('v2-transfers');
      response.destroy?.();
    }
  }
}
