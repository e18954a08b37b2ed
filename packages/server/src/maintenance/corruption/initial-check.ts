// `--experimental-initial-corrupt-check`: a member whose data differs from the others' refuses to start.
import { FatalError, hex64 } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { StartingMember } from '../../contracts/startup.ts';
import { type AskHash, type HashAnswer, hashTimeoutMs, onlyFrom } from '../../peer/requests/hash.ts';

export interface InitialCheckOptions {
  readonly ask: AskHash;
  /** How long a member may take to return its hash, not counting the hashing. */
  readonly timeoutMs: number;
  readonly logger: Logger;
}

/**
 * Compares this member's hash at its newest revision with that of every other serving member. Members that are unreachable, lag
 * behind or have compacted further are skipped. @throws FatalError (rejects) if the data differs
 */
export async function checkInitially(member: StartingMember, options: InitialCheckOptions): Promise<void> {
  const { memberId, clusterId, kv } = member;
  const { ask, logger } = options;
  const timeoutMs = hashTimeoutMs(options.timeoutMs, member.backend);
  const local = { 'local-member-id': hex64(memberId) };
  logger.info('comparing hashes with the peers before serving', { ...local, timeout: `${timeoutMs}ms` });
  const own = await kv.hashByRevision(0);
  const ownFields = {
    ...local,
    'local-member-revision': own.currentRevision,
    'local-member-compact-revision': own.compactRevision,
    'local-member-hash': own.hash,
  };
  const others = member.members.filter(({ id }) => id !== memberId);
  const answers = await Promise.all(
    others.map(({ peerURLs }) =>
      ask({ urls: peerURLs, clusterId, revision: own.hashRevision, timeoutMs, probe: true }),
    ),
  );
  let differing = 0;
  const report = (id: bigint, urls: readonly string[], answer: HashAnswer): void => {
    const fields = { ...ownFields, 'remote-peer-id': hex64(id), 'remote-peer-endpoints': urls };
    if (answer.kind === 'future')
      logger.warn('skipping the hash of a peer that has not reached this revision', fields);
    else if (answer.kind === 'compacted') {
      logger.warn('skipping the hash of a peer that has compacted this revision', fields);
    } else if (answer.kind === 'failed') {
      logger.warn('a peer did not return its hash', { ...fields, error: answer.error });
    } else if (answer.found.hash !== own.hash) {
      const both = {
        ...fields,
        'remote-peer-revision': answer.found.revision,
        'remote-peer-compact-revision': answer.found.compactRevision,
        'remote-peer-hash': answer.found.hash,
      };
      if (answer.found.compactRevision === own.compactRevision) {
        logger.warn('found different hash values from remote peer', both);
        differing++;
      } else logger.warn('skipping the hash of a peer with another compact revision', both);
    }
  };
  for (const [at, { id, peerURLs }] of others.entries())
    report(id, peerURLs, onlyFrom(id, undefined, answers[at] as HashAnswer));
  if (differing > 0) throw new FatalError(`${hex64(memberId)} found data inconsistency with peers`);
  logger.info('the startup hash comparison found no corruption', local);
}
