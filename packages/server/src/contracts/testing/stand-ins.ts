// The parts of a healthy member, for tests that have no real one.
import type { Agreement } from '../agreement.ts';
import type { Fitness } from '../fitness.ts';

export function fitnessOf(changes: Partial<Fitness> = {}): Fitness {
  return {
    sickness: undefined,
    causes: [],
    isOutOfTouch: false,
    space: undefined,
    missingBytes: [],
    hasLostFiles: false,
    filesLostSinceMs: undefined,
    needsRestart: false,
    holdsProposals: false,
    compactionBound: Number.POSITIVE_INFINITY,
    onChange: () => () => {},
    ...changes,
  };
}

export function agreementOf(changes: Partial<Agreement> = {}): Agreement {
  return {
    history: () => undefined,
    isForeign: () => false,
    committed: () => ({ index: 0, term: 0 }),
    entriesAfter: () => [],
    recoveryPoints: () => [],
    digests: () => ({ equal: [], different: [], outvotedBy: [], isInDoubt: false, isV2Disputed: false }),
    onDigestMismatch: () => () => {},
    ...changes,
  };
}
