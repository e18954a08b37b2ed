// The cluster that a member's flags describe.
import { type FoundedCluster, foundCluster } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import { type Retrying, retryWhileUnresolved } from '../../peer/discovery/unresolved.ts';
import { parseInitialCluster, parseMemberUrls, verifyInitialCluster } from '../../state/membership/urls.ts';
import { compareAddresses } from './resolve.ts';

export type FoundingFlags = Pick<
  ServerConfig,
  'name' | 'initialAdvertisePeerUrls' | 'initialCluster' | 'initialClusterToken'
>;

/** @returns `result`, which throws FatalError if the flags contradict each other, and the `unresolved` names that may be the cause */
export async function attemptFounding(flags: FoundingFlags) {
  const { name } = flags;
  const initial = parseInitialCluster(flags.initialCluster);
  const [advertised, listed = []] = [parseMemberUrls(flags.initialAdvertisePeerUrls), initial.get(name)];
  // The same addresses under other names are fine: localhost here, 127.0.0.1 there.
  const { isSame, unresolved } = await compareAddresses(advertised, listed);
  const result = (): FoundedCluster => {
    verifyInitialCluster(initial, name, isSame ? listed : advertised);
    return foundCluster(initial, flags.initialClusterToken, name);
  };
  return { result, unresolved };
}

/** Waits for names that do not resolve yet. @throws FatalError (rejects) */
export async function foundingOf(flags: FoundingFlags & Retrying): Promise<FoundedCluster> {
  return (await retryWhileUnresolved(flags, () => attemptFounding(flags)))();
}
