// A member that has kept its disk and its name, but has a new address, tells the cluster its new peer URL. It still reaches the
// leader over the connections that it opens itself, but nobody could send it a snapshot.

import { hex64 } from '@quorate/base';
import { compareHistories } from '@quorate/storage';
import { lists, sharesUrl } from '../../evidence/authority.ts';
import { MOVE_SILENCE_MS, objectionTo, permit, type Step } from '../../evidence/gate.ts';
import { shellWord } from '../../membership/replacement.ts';
import { MOVE_WATCH_INTERVAL_MS } from '../limits.ts';
import type { HealParts } from '../parts.ts';
import type { Instance } from '../route.ts';

/** Runs until the member is reachable or has stopped. Never rejects. @param formerUrls those at which it last served */
export async function followMove(
  parts: HealParts,
  memberId: bigint,
  formerUrls: readonly string[],
  current: () => Instance | undefined,
  attempt: AbortSignal,
  recordMove: () => Promise<void>,
): Promise<void> {
  const { clock, network, logger } = parts;
  let silentSinceMs: number | undefined;
  let hasOpened = false;
  let hasWarned = false;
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
    // The source of a copy that was recovered has the same ID.
    const isSource =
      there.kind === 'member' &&
      here.kind === 'member' &&
      !['same', 'unknown'].includes(compareHistories(here.history, there.history));
    if (there.kind === 'member' && (there.memberId ?? memberId) === memberId && !isSource) return;
    const seeds = await network.seeds().catch(() => undefined);
    const others = { members: members.filter(({ id }) => id !== memberId) };
    const isStarting = there.kind === 'silent' && there.sign === 'responded';
    silentSinceMs = isStarting ? undefined : (silentSinceMs ?? clock.nowMs());
    const step: Step = {
      step: 'change the peer URL',
      wasDialled,
      hasMoved: !sharesUrl(formerUrls, parts.peerURLs),
      isConfigured:
        members.length === 1 || lists(others, [...(seeds?.others.flat() ?? []), ...(parts.listed ?? [])]),
      silentMs: clock.nowMs() - (silentSinceMs ?? clock.nowMs()),
      leadsHere: here.kind === 'member' && here.memberId === memberId,
    };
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
