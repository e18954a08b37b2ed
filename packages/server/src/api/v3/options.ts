// What the v3 API is told when it is set up.
import { assert, type Clock, type Random } from '@quorate/base';
import { MAX_ANSWER_BYTES, MAX_ANSWERS_BYTES } from '../../apply/limits.ts';
import { type Logger, silentLogger } from '../../contracts/logger.ts';
import type { PolicyOptions } from '../../dispatch/policy.ts';
import type { CallCounts } from '../../dispatch/request-counter.ts';
import {
  defaultMaxRequestBytes,
  defaultMaxTxnOps,
  defaultWatchProgressIntervalMs,
  minWatchProgressIntervalMs,
} from './limits.ts';

/** Counters that observability may hang in; every method is cheap and never throws. */
export interface V3Observer extends CallCounts {
  /** A watcher came (+1) or went (−1). */
  watchers(change: number): void;
  /** A watch stream came (+1) or went (−1). */
  watchStreams(change: number): void;
  /** Events given to watch streams. */
  watchEvents(count: number): void;
  /** A stream failed for a reason that is not the client's leaving: etcd_network_server_stream_failures_total. */
  streamFailure(direction: 'receive' | 'send', stream: string): void;
  /** A learner was promoted, or could not be for this reason. */
  learnerPromoted?(failure: string | undefined): void;
}

/** All settings are optional but the clock and the randomness. */
export interface V3Options extends PolicyOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `--max-txn-ops`. */
  readonly maxTxnOps?: number;
  /** `--max-request-bytes`. */
  readonly maxRequestBytes?: number;
  /** The largest answer. */
  readonly maxAnswerBytes?: number;
  /** What all answers may hold together, while they are made and until their clients have taken them. */
  readonly maxAnswersBytes?: number;
  /** `--watch-progress-notify-interval`. */
  readonly watchProgressIntervalMs?: number;
  /** `--election-timeout`; streams with `hasleader` end after three of them without a leader. */
  readonly electionTimeoutMs?: number;
  /** Where failures are told that are no refusals. */
  readonly logger?: Logger;
  readonly observer?: V3Observer;
}

/** The options with every default filled in. */
export interface ResolvedOptions {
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

/** Fills in defaults and lifts a too short progress interval to the least allowed, as etcd does. */
export function resolveOptions(options: V3Options): ResolvedOptions {
  const maxTxnOps = options.maxTxnOps ?? defaultMaxTxnOps;
  const maxRequestBytes = options.maxRequestBytes ?? defaultMaxRequestBytes;
  assert(maxTxnOps >= 0 && maxRequestBytes > 0, 'request limits must be positive');
  return {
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
