// --enable-pprof. The profiler opens before the first member, so that a heap profile includes what a start loads.
import { rootCheck } from '../../api/ops/pprof/access.ts';
import { profilePages } from '../../api/ops/pprof/pages.ts';
import { openProfiler } from '../../api/ops/pprof/profiler.ts';
import type { Logger } from '../../logging/logger.ts';
import type { Shared } from './shared.ts';

/** Never rejects: a member starts even if it cannot be profiled. */
export async function startProfiling(
  logger: Logger,
): Promise<{ readonly pages: Shared['profilePages']; close(): void }> {
  const opened = await openProfiler().catch((error: Error) => {
    logger.warn('--enable-pprof has no effect, because the inspector is unavailable', {
      error: error.message,
    });
    return undefined;
  });
  return {
    pages: ({ config, platform, requestObserver }, member, queues) =>
      profilePages({
        member,
        profiler: opened?.profiler,
        clock: platform.clock,
        electionTimeoutMs: config.electionTimeoutMs,
        requestObserver,
        isRoot: rootCheck(member, { queues, clientCertAuth: config.clientTls.clientCertAuth }),
      }),
    close: () => opened?.close(),
  };
}
