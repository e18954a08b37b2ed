// The advice for a member whose data is gone.
import { hex64 } from '@quorate/base';

/** Such a member has forgotten its votes and acknowledgements, so it needs a new identity. */
export function replacementAdvice(id: bigint): string {
  return (
    `Replace it: run "etcdctl member remove ${hex64(id)}", move its data directory aside, run "etcdctl member add", ` +
    'and start it with --initial-cluster-state existing'
  );
}
