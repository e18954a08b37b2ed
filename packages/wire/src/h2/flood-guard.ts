// Rate-limits control frames, empty frames and stream resets, which cost the receiver more than the sender.

import type { Clock } from '@quorate/base';
import type { WireLimits } from '../limits.ts';
import { ConnectionError, ErrorCode } from './frame.ts';
import { TokenBucket } from './token-bucket.ts';

export class FloodGuard {
  readonly #clock: Clock;
  readonly #controls: TokenBucket;
  readonly #resets: TokenBucket;

  constructor(limits: WireLimits, clock: Clock) {
    const nowMs = clock.nowMs();
    this.#clock = clock;
    this.#controls = new TokenBucket(limits.controlBurst, limits.controlsPerSecond, nowMs);
    this.#resets = new TokenBucket(limits.resetBurst, limits.resetsPerSecond, nowMs);
  }

  /** Charges for a control or empty frame. An expensive one counts as `count` frames. @throws ConnectionError */
  countControl(what = 'control frames', count = 1): void {
    if (!this.#controls.take(this.#clock, count)) throw tooMany(what);
  }

  /** Charges for a stream that the peer reset or forced us to reset. @throws ConnectionError */
  countReset(what: string): void {
    if (!this.#resets.take(this.#clock)) throw tooMany(what);
  }
}

function tooMany(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.enhanceYourCalm, `too many ${what}`);
}
