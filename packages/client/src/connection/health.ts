/**
 * An open connection does not prove a healthy member: it may be frozen, or partitioned from its peers. The check is an
 * RPC, because a ping says nothing about the leader and servers disconnect clients that ping often. It needs no token.
 */
import { GrpcCode, systemClock } from '@quorate/base';
import { services } from '@quorate/proto';
import { type GrpcChannel, GrpcError, setPausableTimeout } from '@quorate/wire';
import { HEALTH_CHECK_PROGRESS_BYTES, HEALTH_CHECK_TIMEOUT_MS } from '../common/limits.ts';
import { describeError } from './errors.ts';
import { type Evict, HealthMonitor } from './health-monitor.ts';
import { errorReason } from './request-error.ts';

const REQUIRE_LEADER = Object.freeze({ hasleader: 'true' });
/**
 * The error reasons that fail a check. Any other status, such as Unimplemented from a proxy, comes from a server that is running.
 */
const FAILURES: ReadonlySet<string> = new Set(['noLeader', 'stopped', 'unavailable']);

/** Rejects if the member has no leader or does not respond. */
export async function checkHealth(channel: GrpcChannel): Promise<void> {
  const timeout = new AbortController();
  const startTimer = (bytesBefore: number): ReturnType<typeof systemClock.setTimer> =>
    setPausableTimeout(systemClock, HEALTH_CHECK_TIMEOUT_MS, () => {
      const bytes = channel.bytesReceived ?? 0;
      // On a slow link, the response queues behind other data.
      if (bytes - bytesBefore >= HEALTH_CHECK_PROGRESS_BYTES) timer = startTimer(bytes);
      else timeout.abort();
    });
  let timer = startTimer(channel.bytesReceived ?? 0);
  try {
    await channel.unary(services.Health.Check.path, new Uint8Array(), {
      metadata: REQUIRE_LEADER,
      signal: timeout.signal,
    });
  } catch (error) {
    if (timeout.signal.aborted) throw new Error('the member does not respond');
    if (error instanceof GrpcError && FAILURES.has(errorReason(error))) throw error;
  } finally {
    timer.cancel();
  }
}

/** The health of one channel's member, and the calls that want to move when the channel is abandoned. */
export class ChannelHealth {
  readonly #channel: GrpcChannel;
  readonly #monitor: HealthMonitor<string | undefined, GrpcError>;
  #abandoned: GrpcError | undefined;

  /** Checks while calls are open or the member is failing, and calls `onReview` after each interval. */
  constructor(channel: GrpcChannel, intervalMs: number, onReview: () => void) {
    const isOver = (): boolean => channel.state === 'closed' || this.#abandoned !== undefined;
    this.#channel = channel;
    this.#monitor = new HealthMonitor({
      intervalMs,
      probe: () => checkHealth(channel).then(() => undefined, describeError),
      review: async () => {
        if (!isOver() && (channel.openCalls > 0 || this.failure !== undefined)) await this.#monitor.check();
        if (isOver()) this.#monitor.stop();
        else onReview();
        return true;
      },
    });
    this.#monitor.start();
  }

  /** Why the last check failed; undefined after a success. */
  get failure(): string | undefined {
    return this.#monitor.result;
  }

  /** Never calls the listener synchronously. Returns a function that unsubscribes. */
  onAbandon(listener: Evict<GrpcError>): () => void {
    if (this.#abandoned !== undefined) queueMicrotask(() => this.abandon());
    return this.#monitor.use(listener);
  }

  /** Tells reads and streams to continue on another channel. Writes stay, because the member may still apply them. */
  abandon(): void {
    this.#abandoned ??= new GrpcError(GrpcCode.Unavailable, `left an unhealthy member: ${this.failure}`);
    // A listener may make a last call on the channel.
    this.#monitor.evict(this.#abandoned);
    this.#channel.close();
  }
}
