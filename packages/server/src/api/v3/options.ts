// The options of the v3 API.
import { assert, type Clock, type Random } from '@quorate/base';
import { type Logger, silentLogger } from '../../contracts/logger.ts';
import { MAX_ANSWER_BYTES, MAX_ANSWERS_BYTES } from '../../state/apply/limits.ts';
import type { SlowRequestLog } from '../dispatch/activity/recorder.ts';
import type { PolicyOptions } from '../dispatch/policy.ts';
import type { CallCounts } from '../dispatch/request-counter.ts';
import {
  defaultMaxRequestBytes,
  defaultMaxTxnOps,
  defaultWatchProgressIntervalMs,
  minWatchProgressIntervalMs,
} from './limits.ts';
import type { CarryStream } from './long-running-calls.ts';

/** Hooks for metrics. Every method must be cheap and must not throw. */
export interface V3Observer extends CallCounts {
  /** A watcher was created (+1) or removed (−1). */
  watchers(change: number): void;
  /** A watch stream was opened (+1) or closed (−1). */
  watchStreams(change: number): void;
  /** Events sent on watch streams. */
  watchEvents(count: number): void;
  /** A stream failed other than by client cancellation: etcd_network_server_stream_failures_total. */
  streamFailure(direction: 'receive' | 'send', stream: string): void;
  /** A learner was promoted, or its promotion failed for this reason. */
  learnerPromoted(failure: string | undefined): void;
}

/** Only the clock and the random source are required. */
export interface V3Options extends PolicyOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `--max-txn-ops`. */
  readonly maxTxnOps?: number;
  /** `--max-request-bytes`. */
  readonly maxRequestBytes?: number;
  /** The size limit of one response. */
  readonly maxAnswerBytes?: number;
  /** The memory budget of all responses, from when they are built until they are sent. */
  readonly maxAnswersBytes?: number;
  /** `--watch-progress-notify-interval`. */
  readonly watchProgressIntervalMs?: number;
  /** `--election-timeout`; streams with `hasleader` end after three of them without a leader. */
  readonly electionTimeoutMs?: number;
  /** Logs unexpected request failures. */
  readonly logger?: Logger;
  readonly observer?: V3Observer;
  readonly slowRequestLog?: SlowRequestLog;
  /** Called when the member stops. If it returns undefined, open streams are ended instead of handed over. */
  readonly carrier?: () => CarryStream | undefined;
}

/** The options with every default filled in. */
export interface ResolvedOptions {
  readonly clientCertAuth: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly maxAnswerBytes: number;
  readonly maxAnswersBytes: number;
  readonly watchProgressIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly logger: Logger;
  readonly observer: V3Observer | undefined;
}

/** Fills in defaults, and raises the progress interval to its minimum, as etcd does. */
export function resolveOptions(options: V3Options): ResolvedOptions {
  const maxTxnOps = options.maxTxnOps ?? defaultMaxTxnOps;
  const maxRequestBytes = options.maxRequestBytes ?? defaultMaxRequestBytes;
  assert(maxTxnOps >= 0 && maxRequestBytes > 0, 'request limits must be positive');
  return {
    clientCertAuth: options.clientCertAuth === true,
    clock: options.clock,
    random: options.random,
    maxTxnOps,
    maxRequestBytes,
    maxAnswerBytes: options.maxAnswerBytes ?? MAX_ANSWER_BYTES,
    maxAnswersBytes: options.maxAnswersBytes ?? MAX_ANSWERS_BYTES,
    watchProgressIntervalMs: Math.max(
      options.watchProgressIntervalMs || defaultWatchProgressIntervalMs,
      minWatchProgressIntervalMs,
    ),
    electionTimeoutMs: options.electionTimeoutMs ?? 1_000,
    logger: options.logger ?? silentLogger,
    observer: options.observer,
  };
}
