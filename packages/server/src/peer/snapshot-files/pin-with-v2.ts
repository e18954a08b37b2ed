// Pins the v3 store and captures the v2 store at the same applied index, for a backup.
import type { Clock } from '@quorate/base';
import { type ExtraBucket, v2Bucket } from '@quorate/storage';
import type { MemberApi } from '../../contracts/member-api.ts';
import { MAX_PIN_TRIES } from './limits.ts';
import { encodeV2 } from './provider.ts';
import type { StoreSource } from './store-source.ts';

/** Keys, and users with their roles. The rest of the tree is membership, which a restore replaces. */
const DATA_PATHS = ['/1', '/2'];

export const hasV2Keys = (v2: MemberApi['v2']): boolean => DATA_PATHS.some((path) => !v2.isEmpty(path));

export interface V2Capture {
  /** The member must have replayed its log. */
  readonly member: Pick<MemberApi, 'v2' | 'appliedIndex'>;
  readonly clock: Clock;
  /** Whether the caller may read the v2 store. It is called in the same turn as the capture, and may throw to refuse the snapshot. */
  readonly isAllowed: () => boolean;
}

/** @returns the bucket for the file; undefined without v2 data @throws Error (rejects) */
export async function pinWithV2(
  source: StoreSource,
  { member, clock, isAllowed }: V2Capture,
): Promise<ExtraBucket | undefined> {
  const { v2 } = member;
  for (let tries = 0; tries < MAX_PIN_TRIES; tries++) {
    if (!isAllowed()) return v2Bucket('withheld', await source.pin());
    const appliedIndex = member.appliedIndex();
    const v2Index = v2.index;
    const job = hasV2Keys(v2) ? v2.beginSave() : undefined;
    const position = await source.pin().catch((error: unknown) => {
      job?.cancel();
      throw error;
    });
    // A later commit may have been pinned. The capture still fits it if no v2 write came in between.
    if (position.index === appliedIndex || v2.index === v2Index)
      return job && v2Bucket(await encodeV2(job, clock), position);
    job?.cancel();
  }
  throw new Error(`v2 writes overtook each of ${MAX_PIN_TRIES} attempts at a consistent snapshot; try again`);
}
