// A member that has kept its disk and its name, but has a new address, tells the cluster its new peer URL. It still reaches the
// leader over the connections that it opens itself, but nobody could send it a snapshot.

import { hex64, sleep } from '@quorate/base';
import { MOVE_SILENCE_MS, objectionTo, permit } from '../../datadir/evidence/gate.ts';
import { shellWord } from '../../state/membership/replacement.ts';
import { MOVE_WATCH_INTERVAL_MS } from '../limits.ts';
import type { RouteParts } from '../parts.ts';
import type { Instance } from '../route.ts';
import { MoveEvidence } from './move-evidence.ts';

/** Runs until the member is reachable or has stopped. Never rejects. @param formerUrls those at which it last served */
export async function followMove(
  parts: RouteParts,
  memberId: bigint,
  formerUrls: readonly string[],
  current: () => Instance | undefined,
  attempt: AbortSignal,
  recordMove: () => Promise<void>,
): Promise<void> {
  const { clock, logger } = parts;
  const evidence = new MoveEvidence(parts, formerUrls);
  let hasOpened = false;
  let hasWarned = false;
  for (;;) {
    await sleep(clock, MOVE_WATCH_INTERVAL_MS);
    const instance = current();
    if (instance === undefined && !hasOpened && !attempt.aborted) continue;
    hasOpened = true;
    if (instance?.member.memberId !== memberId || instance.changePeerUrls === undefined) return;
    const move = await evidence.gather(instance);
    if (move === undefined) return;
    // Without a leader no change can commit. The lifecycle state already tells the operator what to do.
    if (instance.hasLeader?.() === false) continue;
    const { listed, step } = move;
    const reason = objectionTo(step);
    if (reason !== undefined) {
      if (step.silentMs < MOVE_SILENCE_MS || hasWarned) continue;
      hasWarned = true;
      const command = `etcdctl member update ${hex64(memberId)} --peer-urls=${shellWord(String(parts.peerURLs))}`;
      logger.warn('self-heal: the cluster lists this member at another peer URL', {
        listed,
        reason,
        command,
      });
      continue;
    }
    permit(logger, step);
    const fields = { from: listed, to: parts.peerURLs };
    await instance.changePeerUrls(parts.peerURLs).then(
      async () => {
        await recordMove();
        logger.info('self-heal: changed the peer URL of this member', fields);
      },
      (error: Error) =>
        logger.warn('self-heal: cannot change the peer URL yet', { ...fields, error: error.message }),
    );
  }
}
