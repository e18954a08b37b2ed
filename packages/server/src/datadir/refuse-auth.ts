// There is no authentication here yet. Data that another etcd keeps behind it must not lie open to everybody, and what
// that etcd refuses to apply would be applied here: such a start is refused.
import { FatalError } from '@quorate/base';
import type { V2Store } from '@quorate/v2store';

/** Where v2 keeps the same, in its tree; users' keys are under /1. */
export const V2_AUTH_ENABLED_PATH = '/2/enabled';

/** The same for the v2 keys. @throws FatalError saying what to do */
export function refuseV2AuthEnabled(v2: V2Store): void {
  if (v2.valueAt(V2_AUTH_ENABLED_PATH) !== 'true') return;
  throw new FatalError(
    'v2 authentication is enabled in this data, and this version has none: every v2 key would be open to everybody. Disable it in Go etcd first (ETCDCTL_API=2 etcdctl auth disable), stay with Go etcd, or start with --enable-v2=false',
  );
}
