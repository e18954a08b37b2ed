// Starts the audit log and the tracer, if the settings ask for them.
import { systemClock } from '@quorate/base';
import { type AuditCounters, AuditLog, openAuditFile } from '../../api/dispatch/audit-log.ts';
import { combineObservers, type RequestObserver } from '../../api/dispatch/completion.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';

export interface RequestObservers {
  readonly observer: RequestObserver | undefined;
  close(): Promise<void>;
}

/** @throws FatalError if the audit log cannot be opened */
export async function startRequestObservers(
  { audit, tracing }: ServerConfig,
  counters: AuditCounters,
  logger: Logger,
): Promise<RequestObservers> {
  const observers: (RequestObserver & { close(): Promise<void> | void })[] = [];
  if (audit !== undefined) {
    const file = openAuditFile(audit);
    observers.push(
      new AuditLog({
        file,
        level: audit.level,
        counters,
        clock: systemClock,
        logger: logger.named('server/audit'),
      }),
    );
  }
  if (tracing !== undefined) {
    const { Tracing } = await import('../../api/dispatch/tracing.ts');
    observers.push(new Tracing(tracing, logger.named('server/tracing')));
  }
  return {
    observer: combineObservers(observers),
    close: async () => {
      await Promise.all(observers.map((observer) => observer.close()));
    },
  };
}
