// Asks the configured peers about a member that does not become ready. The members that its own log names may all have been
// replaced, and then nobody would tell it that it was removed or superseded.

import type { OpenedIdentity } from '../../contracts/healing.ts';
import {
  isGrownMinority,
  isRestoredMinority,
  restoredMinorityAdvice,
} from '../../datadir/evidence/authority.ts';
import { readHistory } from '../../datadir/record.ts';
import { judgeStart } from '../decision/judge-start.ts';
import { START_WATCH_INTERVAL_MS } from '../limits.ts';
import type { RouteParts } from '../parts.ts';
import { survivorAdvice } from '../recover/survivor-watch.ts';
import type { AttemptContext, Instance } from '../route.ts';

export interface StartWatch {
  begin(identity: OpenedIdentity): void;
  end(): void;
}

export function watchStart(parts: RouteParts, { fail, instance }: AttemptContext<Instance>): StartWatch {
  const { clock, disk, paths, network } = parts;
  let state: 'idle' | 'watching' | 'over' = 'idle';
  const look = async (identity: OpenedIdentity): Promise<void> => {
    const { others, ownUrls } = await network.seeds();
    const standings = await Promise.all(others.map((urls) => network.ask(urls)));
    const history = readHistory(disk, paths.memberDir)?.history;
    if (state !== 'watching') return;
    const stored = instance()?.member.membership.members() ?? [];
    const configured = [ownUrls, ...others].map((peerURLs) => ({
      peerURLs,
      clientURLs: [],
      isLearner: false,
    }));
    const own = { ...identity, history, members: stored.length > 0 ? stored : configured };
    const error = judgeStart(own, standings);
    if (error !== undefined) return fail(error);
    const stray = others.find((urls, at) => {
      const standing = standings[at];
      return standing?.kind === 'member' && isRestoredMinority(standing, urls, own);
    });
    const grown = others[standings.findIndex((one) => one.kind === 'member' && isGrownMinority(one, own))];
    // The witness has its own advice for a pair that the restore has retired.
    if (instance()?.member.witnessStatus()?.problem === 'retired') return parts.state.advise(undefined);
    parts.state.advise(grown ? survivorAdvice(paths, own, grown) : stray && restoredMinorityAdvice(stray));
  };
  const lookLater = (identity: OpenedIdentity): void => {
    clock.setTimer(START_WATCH_INTERVAL_MS, () => {
      // Errors in --initial-cluster or the SRV records are ignored, because a member with data restarts without them.
      const again = (): void => lookLater(identity);
      if (state === 'watching') look(identity).then(again, again);
    });
  };
  return {
    begin: (identity) => {
      if (state !== 'idle') return;
      state = 'watching';
      lookLater(identity);
    },
    end: () => {
      state = 'over';
    },
  };
}
