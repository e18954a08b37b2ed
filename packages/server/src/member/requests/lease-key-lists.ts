// Lists the keys of leases in time slices. Long lists are made one at a time, which bounds their memory.
import {
  coverageMark,
  type EtcdError,
  errors,
  refusedBy,
  type Steps,
  TurnBudget,
  type TurnClock,
} from '@quorate/base';
import { MAX_ANSWER_BYTES } from '../../state/apply/limits.ts';
import { answerTooLarge } from '../../state/apply/range.ts';
import type { ListedKeys } from '../../state/lease/key-listing.ts';
import type { Lease } from '../../state/lease/lease.ts';
import { KEYS_LISTED_PER_STEP } from '../../state/lease/limits.ts';

export interface KeyListOptions {
  readonly clock: TurnClock;
  readonly isStopping: () => boolean;
}

export interface KeyListRequest {
  readonly cancelled: boolean;
  /** The lease was revoked while it was listed. */
  notFound(): void;
  failed(error: EtcdError): void;
  /** Called when the list that this request waited for is finished. The request must then be evaluated again. */
  resume(): void;
}

type Listed = (keyFields: Uint8Array) => void;

export class LeaseKeyLists {
  readonly #options: KeyListOptions;
  readonly #budget: TurnBudget;
  readonly #waiting: KeyListRequest[] = [];
  #isBusy = false;

  constructor(options: KeyListOptions) {
    this.#options = options;
    this.#budget = new TurnBudget(options.clock, 'bulk');
  }

  list(lease: Lease, request: KeyListRequest, listed: Listed): void {
    const steps = lease.listKeys(MAX_ANSWER_BYTES);
    if (lease.keyCount < KEYS_LISTED_PER_STEP) while (this.#step(steps, request, listed));
    else if (this.#isBusy) this.#waiting.push(request);
    else {
      this.#isBusy = true;
      this.#budget.run(this.#inSteps(() => this.#step(steps, request, listed)));
    }
  }

  *#inSteps(step: () => boolean): Steps {
    while (step()) {
      if (this.#budget.isSpent) coverageMark('the keys of a lease are listed over several turns');
      yield;
    }
    this.#budget.wait(() => {
      this.#isBusy = false;
      while (!this.#isBusy && this.#waiting.length > 0) this.#waiting.shift()?.resume();
    });
  }

  /** @returns whether there are more steps */
  #step(steps: Steps<ListedKeys | undefined>, request: KeyListRequest, listed: Listed): boolean {
    const isAbandoned = request.cancelled || this.#options.isStopping();
    const { done, value } = isAbandoned ? steps.return(undefined) : steps.next();
    if (done !== true) return true;
    if (value === undefined) request.failed(errors.stopped);
    else if (value === 'too large') request.failed(refusedBy('response-size', answerTooLarge));
    else if (value === 'revoked') request.notFound();
    else listed(value);
    return false;
  }
}
