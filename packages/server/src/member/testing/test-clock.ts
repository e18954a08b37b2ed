// A fake clock for members, whose deferred calls run in later turns of the real event loop.
import { FakeClock } from '@quorate/base/testing';

export class TestClock extends FakeClock {
  constructor() {
    super({ wallOffsetMs: 1_700_000_000_000 });
  }

  /** Lets the event loop turn after each timer. */
  override async advance(ms: number): Promise<void> {
    await this.advanceTo(this.nowMs() + ms, () => this.turns(2));
    await this.turns(2);
  }

  async turns(count: number): Promise<void> {
    for (let turn = 0; turn < count; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  }
}
