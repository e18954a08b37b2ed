// Picks the requests to record: all of them at low rates, a random sample of a fixed size under load.
import type { Random } from '@quorate/base';
import { samplesPerSecond } from './limits.ts';

export class Sampler {
  readonly #random: Random;
  #secondEndsMs = Number.NEGATIVE_INFINITY;
  #count = 0;
  #previousCount = 0;
  #stride = 1;
  #skip = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Whether requests are so frequent that some are left out. */
  get isSampling(): boolean {
    return this.#stride > 1;
  }

  /** How many requests this one stands for; 0 if it is not in the sample. */
  weigh(nowMs: number): number {
    if (nowMs >= this.#secondEndsMs) {
      this.#previousCount = nowMs < this.#secondEndsMs + 1000 ? this.#count : 0;
      this.#count = 0;
      this.#secondEndsMs = nowMs + 1000;
      this.#draw();
    }
    this.#count++;
    if (this.#skip-- > 0) return 0;
    const weight = this.#stride;
    this.#draw();
    return weight;
  }

  /** Geometric gaps sample each request independently, so a client with a periodic pattern cannot avoid the sample. */
  #draw(): void {
    this.#stride = Math.ceil(Math.max(1, this.#count, this.#previousCount) / samplesPerSecond);
    this.#skip =
      this.#stride === 1
        ? 0
        : Math.floor(Math.log(1 - this.#random.nextFloat()) / Math.log(1 - 1 / this.#stride));
  }
}
