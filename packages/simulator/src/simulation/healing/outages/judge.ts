// Judges the end of an outage, both on its own and in comparison with another build.
import type { Report } from '../../violation.ts';
import type { RemedyName } from './remedies.ts';

export interface Ending {
  /** The hosts that do not serve as voters of one cluster. */
  readonly idle: readonly number[];
  /** What the operator had to do after the faults had stopped. */
  readonly help: readonly RemedyName[];
  /** The hosts that were waiting at some point without being named by any of doctor's findings. */
  readonly unreported: readonly number[];
  /** The acknowledged keys that a serving host lacks, except those that a restore of the backup gave up. */
  readonly lost: readonly string[];
  /** Of those, the keys that were still on a volume. */
  readonly discarded: readonly string[];
  /** The hosts that all exited or failed their probes while only their processes held some acknowledged keys. */
  readonly endedLastCopy?: readonly number[];
  /** How often a member waited for the operator because it could not tell whether a write in its log was acknowledged. */
  readonly waitsInDoubt?: number;
  /** With a witness: the lost keys that one member acknowledged alone. */
  readonly writtenAlone?: readonly string[];
  /** With a witness that both members reach: they serve, but would not survive a failure. */
  readonly staysUnprotected?: boolean;
  /** What doctor and the logs said last. */
  readonly words: string;
}

export function describeEnding({ idle, help, lost }: Ending): string {
  const service = idle.length === 0 ? 'all serve' : `${idle.map((host) => `m${host}`)} idle`;
  return `${service}, ${lost.length} keys lost, help: ${help.join(', ') || 'none'}`;
}

export function judgeOutage(ending: Ending, report: Report): void {
  const { idle, help, unreported, discarded, words } = ending;
  const fail = (checker: string, problem: string): void =>
    report(checker, `${problem} (${describeEnding(ending)})\n${words}`);
  const hasGivenUp = help.includes('give up newer writes');
  // The advice for both remedies warns that the data may be the only copy of its writes.
  const isWarned = hasGivenUp || help.includes('move data aside');
  if (idle.length > 0) fail('outage-stays', 'the advice does not restore the cluster');
  else if (discarded.length > 0 && !isWarned) fail('outage-loses-write', `${discarded[0]} is gone`);
  else if (discarded.length === 0 && hasGivenUp && !ending.waitsInDoubt)
    fail('outage-needless-wait', 'a member has waited to keep writes, but had none to lose');
  if (ending.endedLastCopy?.length)
    fail('outage-ends-last-copy', `${ending.endedLastCopy.map((host) => `m${host}`)} did not keep running`);
  if (ending.staysUnprotected) fail('outage-unprotected', 'the pair does not use its witness again');
  if (unreported.length > 0) fail('outage-unreported', `doctor does not name m${unreported[0]}`);
}

export const isWhole = ({ idle, lost }: Ending): boolean => idle.length + lost.length === 0;

/**
 * Wherever the other build ends with all members serving and nothing lost, so must this one, with no more help. A build that has
 * staked the last copy on a restart sets no standard.
 */
export function compareEndings(own: Ending, other: Ending, name: string, report: Report): void {
  if (other.endedLastCopy?.length) return;
  if (isWhole(other) && (!isWhole(own) || own.help.length - (own.waitsInDoubt ?? 0) > other.help.length))
    report('outage-regresses', `${describeEnding(own)}; but on ${name}: ${describeEnding(other)}`);
}

/**
 * Compares a pair with a witness to one without. The latter refuses the writes that the former acknowledges alone, so their loss
 * does not count, and neither does the operator's decision to give them up.
 */
export function comparePairs(own: Ending, plain: Ending, report: Report): void {
  const lost = own.lost.filter((key) => !own.writtenAlone?.includes(key));
  const help = own.help.filter((remedy) => remedy !== 'give up newer writes' || !own.writtenAlone?.length);
  compareEndings({ ...own, lost, help }, plain, 'a pair without a witness', report);
}
