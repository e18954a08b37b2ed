// The advice for a member whose data is gone, and the quoting of commands in such advice.
import { hex64 } from '@quorate/base';

/** Such a member has forgotten its votes and acknowledgements, so it needs a new identity. */
export function replacementAdvice(id: bigint, lead = 'Replace it'): string {
  return (
    `${lead}: run "etcdctl member remove ${hex64(id)}", move its data directory aside, run "etcdctl member add", ` +
    'and start it with --initial-cluster-state existing'
  );
}

/** Quotes a path or URL from this member's own settings as one word of a POSIX shell. */
export function shellWord(text: string): string {
  return /^[\w./@+:,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/**
 * The advice for a cluster whose members have all changed their peer URLs. They dial each other's old ones, so no leader can be
 * elected to record the new ones.
 */
export const ALL_MOVED_ADVICE: string =
  'If all members have moved, no quorum can record their new peer URLs. Either start them at their old addresses and move one at a time, or stop them all, ' +
  'run "etcdutl recover" on the most up-to-date one, and start it. Then set its new peer URL with "etcdctl member update", and start the others with --self-heal';

/** Follows "If" or "and" in the advice for a member that has lost some of its files. */
export const REPLACE: string =
  'other members have a quorum, replace this one: "etcdctl member remove", move its data directory and any --wal-dir away, ' +
  '"etcdctl member add", and start it with --initial-cluster-state existing';
export const REPLACE_ADVICE: string = `If ${REPLACE}`;
