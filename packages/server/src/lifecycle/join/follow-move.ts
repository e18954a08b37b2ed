// A member that has kept its disk and its name, but has a new address, tells the cluster its new peer URL. It still reaches the
// leader over the connections that it opens itself, but nobody could send it a snapshot.
import { objectionTo, permit, type Step } from '../../evidence/gate.ts';
import { MOVE_WATCH_INTERVAL_MS } from '../limits.ts';
import type { HealParts } from '../parts.ts';
import type { Instance } from '../route.ts';
import { sharesUrl } from './decide.ts';

/** Runs until the member is reachable or has stopped. Never rejects. */
export async function followMove(
  parts: HealParts,
  memberId: bigint,
  current: () => Instance | undefined,
  attempt: AbortSignal,
): Promise<void> {
  const { clock, network, logger } = parts;
  let silentSinceMs: number | undefined;
  let hasOpened = false;
  for (;;) {
    await new Promise<void>((resolve) => clock.setTimer(MOVE_WATCH_INTERVAL_MS, resolve));
    const instance = current();
    if (instance === undefined && !hasOpened && !attempt.aborted) continue;
    hasOpened = true;
    if (instance?.member.memberId !== memberId || instance.changePeerUrls === undefined) return;
    const members = instance.member.membership.members();
    const wasDialled = members.some(({ id }) => instance.wasDialledBy(id));
    const listed = members.find(({ id }) => id === memberId)?.peerURLs;
    if (wasDialled || listed === undefined || sharesUrl(listed, parts.peerURLs)) return;

    const [there, here] = await Promise.all([network.ask(listed), network.ask(parts.peerURLs)]);
    if (there.kind === 'member' && (there.memberId ?? memberId) === memberId) return;
    const isStarting = there.kind === 'silent' && there.sign === 'responded';
    silentSinceMs = isStarting ? undefined : (silentSinceMs ?? clock.nowMs());
    const step: Step = {
      step: 'change the peer URL',
      wasDialled,
      silentMs: clock.nowMs() - (silentSinceMs ?? clock.nowMs()),
      leadsHere: here.kind === 'member' && here.memberId === memberId,
    };
    if (objectionTo(step) !== undefined) continue;
    permit(logger, step);
    const fields = { from: listed, to: parts.peerURLs };
    await instance.changePeerUrls(parts.peerURLs).then(
      () => logger.info('self-heal: changed the peer URL of this member', fields),
      (error: Error) =>
        logger.warn('self-heal: cannot change the peer URL yet', { ...fields, error: error.message }),
    );
  }
}
