// A recovery or a restore replaces a pair without the knowledge of a member that is away, and that may serve alone, now or when it
// returns. So the new cluster marks the old history's record as retired, which stops its holder. Another registration ID makes it
// current for nobody, like a deleted one, which is safe at any time. Two old members that work together keep the mark, and report it.
import { type Clock, type Random, Throttle } from '@quorate/base';
import { type History, historyHash } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { WitnessStore } from '../../contracts/witness-store.ts';
import { encodeRecord, parseRecord, recordNameOf } from '../../member/witness/record.ts';
import { REMINDER_INTERVAL_MS, SIBLING_WATCH_INTERVAL_MS } from '../limits.ts';

interface Parts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  openStore(): Promise<WitnessStore>;
}

/** Tries in the background until it succeeds. @returns the function that ends it */
export function retireFormerRecord(parts: Parts, history: History | undefined): () => void {
  const { clock, random, logger } = parts;
  const { id, ancestors: [predecessor] = [] } = history ?? {};
  if (!id || !predecessor) return () => {};
  const name = recordNameOf(predecessor);
  const opened = parts.openStore();
  const warnings = new Throttle(REMINDER_INTERVAL_MS);
  let failure = 'no response';

  const retire = async (store: WitnessStore): Promise<void> => {
    const stored = await store.read(name);
    const record = stored && parseRecord(stored.bytes);
    if (record?.history !== predecessor || record.retiredBy !== undefined) return end();
    const nonce = historyHash(random.nextUint32(), random.nextUint32(), clock.wallMs());
    const registration = { ...record.registration, id };
    const bytes = encodeRecord(
      { ...record, registration, counter: (record.counter ?? 0) + 1, retiredBy: id },
      nonce,
    );
    if ((await store.write(name, bytes, stored?.version)) === undefined) throw new Error('it has changed');
    logger.info('witness: retired the record from before the recovery or restore', { name });
    end();
  };
  // A call may never return, so the next attempt does not wait for it.
  const attempt = (): void => {
    opened.then(retire).catch((error: Error) => (failure = error.message));
    timer = clock.setTimer(SIBLING_WATCH_INTERVAL_MS, () => {
      if (warnings.allows(clock.nowMs()))
        logger.warn(
          'witness: cannot retire the record from before the recovery or restore yet, so keep the former peer stopped',
          { name, error: failure },
        );
      attempt();
    });
  };
  const end = (): void => {
    timer.cancel();
    opened.then(
      (store) => store.close(),
      () => {},
    );
  };
  let timer = clock.setTimer(0, attempt);
  return end;
}
