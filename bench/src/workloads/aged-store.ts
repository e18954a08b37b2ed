// Ages a store as kube-apiserver does: it updates keys in random order, and compacts one period behind.
import { seededRandom } from '@quorate/base';
import type { EtcdClient } from '@quorate/client';
import { keyOf } from './key-value.ts';

export const COMPACTIONS = 3;
const WRITERS = 128;

interface Aging {
  readonly keys: number;
  readonly value: Uint8Array;
  readonly putsPerPeriod: number;
  readonly beforeCompaction?: () => Promise<void>;
}

export async function ageStore(
  { kv }: EtcdClient,
  { keys, value, putsPerPeriod, beforeCompaction }: Aging,
): Promise<void> {
  const random = seededRandom(1);
  let revision = 0;
  for (let period = 0; period <= COMPACTIONS; period++) {
    let left = putsPerPeriod;
    const write = async (): Promise<void> => {
      while (left-- > 0) {
        const { header } = await kv.put(keyOf(random.nextBelow(keys)), value);
        revision = Math.max(revision, header?.revision ?? 0);
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, write));
    if (period === 0) continue;
    await beforeCompaction?.();
    await kv.compact({ revision: revision - putsPerPeriod, physical: true });
  }
}
