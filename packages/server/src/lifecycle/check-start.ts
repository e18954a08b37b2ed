// Gathers what `decide` asks for about a member whose data is open, and carries out its verdict.
import { type Clock, type Disk, sleep } from '@quorate/base';
import type { ServerConfig } from '../config/index.ts';
import type { Standing } from '../contracts/healing.ts';
import type { Logger } from '../contracts/logger.ts';
import type { StartingMember } from '../contracts/startup.ts';
import type { DataPaths } from '../datadir/data-dir.ts';
import { permit } from '../datadir/evidence/gate.ts';
import { readRecord, updateRecord } from '../datadir/record.ts';
import { markSuperseded } from '../datadir/refusal.ts';
import { WrongHistoryError } from '../state/membership/wrong-history.ts';
import { sameAddresses } from './bootstrap/resolve.ts';
import { decide } from './decision/decide.ts';
import type { OpenedData, Responses } from './decision/stored-data.ts';
import { listedIn } from './instance/membership-warning.ts';
import { FORMER_PEER_TIMEOUT_MS } from './limits.ts';
import { giveWayTo } from './recover/sibling-watch.ts';
import { survivorPosition } from './recover/survivor-position.ts';

/** Never rejects. */
type Ask = (peerURLs: readonly string[], timeoutMs: number) => Promise<Standing>;

export interface StartParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly paths: DataPaths;
  readonly signal: AbortSignal;
  readonly ask: Ask;
  /** Makes the peer port report the first start of a restored member. @returns the token that it reports */
  announce(): string;
}

/** @throws FatalError, DiskError (rejects); the signal's reason */
export async function checkStart(
  parts: StartParts,
  config: ServerConfig,
  { memberId, clusterId, members }: Pick<StartingMember, 'memberId' | 'clusterId' | 'members'>,
): Promise<void> {
  const { disk, paths, logger } = parts;
  const { initialAdvertisePeerUrls: peerURLs } = config;
  const record = readRecord(disk, paths);
  let seen: OpenedData = {
    stage: 'opened',
    name: config.name,
    peerURLs,
    configured: [...listedIn(config.initialCluster).values()],
    mayReplace: config.selfHeal !== undefined,
    forces: config.forceNewCluster,
    paths,
    directory: config.origin?.directory,
    memberId,
    clusterId,
    members,
    record,
    position: record.formerPeers && survivorPosition(disk, paths),
    copy: record.formerPeers && latestCopy(disk, paths),
    responses: new Map(),
  };
  for (;;) {
    const verdict = decide(seen);
    switch (verdict.action) {
      case 'ask':
        if (verdict.afterMs) await sleep(parts.clock, verdict.afterMs);
        parts.signal.throwIfAborted();
        seen = { ...seen, responses: await askAll(parts.ask, verdict.urls, seen.responses) };
        break;
      case 'resolve':
        seen = { ...seen, isAtListedAddress: await sameAddresses(verdict.listed, peerURLs) };
        break;
      case 'announce':
        seen = { ...seen, token: parts.announce() };
        break;
      case 'give way':
        throw giveWayTo({ ...parts, peerURLs }, verdict.url, verdict.survivor);
      case 'refuse':
        if (verdict.error instanceof WrongHistoryError)
          markSuperseded(disk, paths.memberDir, verdict.error, verdict.changes);
        else if (verdict.changes !== undefined) updateRecord(disk, paths, verdict.changes);
        throw verdict.error;
      case 'start':
        if (verdict.proof !== undefined) permit(logger, verdict.proof);
        if (verdict.changes !== undefined) updateRecord(disk, paths, verdict.changes);
        return;
    }
  }
}

export async function askAll(ask: Ask, urls: readonly string[], earlier: Responses): Promise<Responses> {
  const asking = [...new Set(urls)].map(async (url) => {
    const standing = await ask([url], FORMER_PEER_TIMEOUT_MS);
    return [url, { standing, times: (earlier.get(url)?.times ?? 0) + 1 }] as const;
  });
  return new Map([...earlier, ...(await Promise.all(asking))]);
}

function latestCopy(disk: Disk, { dataDir }: DataPaths): string | undefined {
  return disk
    .list(dataDir)
    .filter((name) => /^before-recover-\d+$/.test(name))
    .sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
    .at(-1);
}
