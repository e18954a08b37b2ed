// Automatic compaction for a member.
import { type Clock, type EtcdError, errors } from '@quorate/base';
import { CompactionRequest } from '@quorate/proto';
import type { ServerConfig } from '../../config/index.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { Logger } from '../../logging/logger.ts';
import type { Compactor, CompactorHost } from '../../maintenance/compactor/compactor.ts';
import { createCompactor } from '../../maintenance/compactor/create-compactor.ts';

/** Starts automatic compaction if it is enabled. Only a leader compacts. */
export function startCompactor(
  config: ServerConfig,
  member: MemberApi,
  clock: Clock,
  logger: Logger,
): Compactor | undefined {
  const host: CompactorHost = {
    clock,
    revision: () => member.revision(),
    compact: (revision, done) => {
      const request = CompactionRequest.create({ revision });
      member.propose(
        { kind: 'compaction', request, raw: undefined, requester: undefined },
        {
          cancelled: false,
          done: () => done(undefined),
          failed: (error: EtcdError) =>
            done({ message: error.message, isCompacted: error === errors.compacted }),
        },
      );
    },
    log: (level, message, fields) => logger[level](message, fields),
  };
  const compactor = createCompactor(host, config.autoCompaction);
  if (compactor === undefined) return undefined;
  compactor.start();
  const follow = (): void => {
    if (member.isLeader()) compactor.resume();
    else compactor.pause();
  };
  member.onLeaderChange(follow);
  follow();
  return compactor;
}
