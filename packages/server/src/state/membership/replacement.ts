// The advice for a member whose data is gone, and the quoting of commands in such advice.
import { hex64 } from '@quorate/base';

/** Such a member has forgotten its votes and acknowledgements, so it needs a new identity. */
export function replacementAdvice(id: bigint): string {
  return (
    `Replace it: run "etcdctl member remove ${hex64(id)}", move its data directory aside, run "etcdctl member add", ` +
    'and start it with --initial-cluster-state existing'
  );
}

/** Quotes a path or URL from this member's own settings as one word of a POSIX shell. */
export function shellWord(text: string): string {
  return /^[\w./@+:,=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
