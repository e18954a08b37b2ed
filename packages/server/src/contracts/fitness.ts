// Whether a member can serve its clients, and whether they would fare better elsewhere. See member/fitness/DESIGN.md.
import type { DiskSpace } from '@quorate/base';

/** In order of precedence. Metrics, probes and the log name them. */
export const SICK_CAUSES = ['files-lost', 'disk-stalled', 'no-leader', 'apply-stalled', 'disk-full'] as const;
export type SickCause = (typeof SICK_CAUSES)[number];

export interface Sickness {
  readonly cause: SickCause;
  /**
   * Whether the other members can serve. `doubtful`: too many of them refuse connections, though a firewall may be the cause.
   * `no`: they are too few for a quorum, or are no healthier than this member.
   */
  readonly othersServe: 'likely' | 'doubtful' | 'no';
  /** It has lasted much longer than an election, and nothing suggests that it is about to end. For `disk-full`: the reserve is used up. */
  readonly isLasting: boolean;
  /** The stall is over but is still being reported, or enough peers respond to hold an election. */
  readonly isEnding?: boolean;
}

/**
 * Passed to `shed` of every unproposed call when the member halts to install a
 * snapshot. The restarted member serves the calls that are refused.
 */
export const INSTALLING_SNAPSHOT: Sickness = {
  cause: 'apply-stalled',
  othersServe: 'likely',
  isLasting: true,
};

export interface Fitness {
  /** Undefined while the member is healthy. */
  readonly sickness: Sickness | undefined;
  /** All causes that hold. */
  readonly causes: readonly SickCause[];
  /** For an election timeout neither a leader nor a quorum has been heard from, and the others could elect one. This precedes `no-leader`. */
  readonly isOutOfTouch: boolean;
  /** The file system of the data directory, as last measured. */
  readonly space: DiskSpace | undefined;
  /** While the disk is full, the bytes to free in the data directory, and then in a separate WAL directory. */
  readonly missingBytes: readonly number[];
  /** Its files were deleted or replaced. `causes` follows at the next tick. */
  readonly hasLostFiles: boolean;
  readonly filesLostSinceMs: number | undefined;
  /** Its files are still missing, and a restart is safe and may bring them back. Liveness probes then fail. */
  readonly needsRestart: boolean;
  /** The member proposes nothing for now, because its leader is silent, it lags or was paused, or it has just lost its files. */
  readonly holdsProposals: boolean;
  /** The revision up to which the other members may have compacted by now. Infinite if there is no telling. */
  readonly compactionBound: number;
  /** Called after `sickness` or `isOutOfTouch` has changed. Returns a function to unsubscribe. */
  onChange(listener: () => void): () => void;
}

/** The sickness for which probes report the member as not ready. With a full disk it stays in service unless others have room. */
export function unreadiness({ sickness }: Fitness): Sickness | undefined {
  return sickness?.cause === 'disk-full' && sickness.othersServe === 'no' ? undefined : sickness;
}

/** The text of errors and failed checks. */
export function sickText(cause: SickCause): string {
  return `etcdserver: member is sick: ${cause}`;
}
