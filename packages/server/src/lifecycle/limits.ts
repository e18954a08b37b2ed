// The intervals and limits of the lifecycle.

import { tunable } from '@quorate/base';
import { DEFAULT_LIMITS } from '@quorate/wire';

/** The pause between two surveys of the peers … */
export const SURVEY_INTERVAL_MS = 250;
/** … and the pause once the member has waited for `SLOW_SURVEY_AFTER_MS`. */
export const SLOW_SURVEY_INTERVAL_MS = 2000;
export const SLOW_SURVEY_AFTER_MS = 20_000;
/** An unchanged reason for waiting is logged again at this interval. */
export const REMINDER_INTERVAL_MS = 30_000;
/** An empty member listens this long before it founds a cluster. The members of an existing one redial twice a second. */
export const LISTEN_MS = 1500;
/** Without --self-heal, an empty member waits this long to learn whether the archive holds data. */
export const ARCHIVE_CHECK_MS = 5000;
/** A member that has dialled this one is surveyed for this long. */
export const CALLER_MEMORY_MS = 10_000;
/** Peers in one survey, beyond those in the configuration. */
export const MAX_LEARNED_PEERS = 32;
/** While a member is not ready, it asks at this interval whether the cluster has moved on without it. */
export const START_WATCH_INTERVAL_MS = 3000;
/** Failed starts in a row after which the process exits. A disk that damages every copy would otherwise fill up. */
export const MAX_ATTEMPTS = 4;
/**
 * How many IDs of members that opened a Raft stream to this one are remembered. A learner's promotion waits for most voters to do
 * so.
 */
export const MAX_CALLERS = 1000;
/** A member whose listed peer URL is not its own asks at this interval what responds there. */
export const MOVE_WATCH_INTERVAL_MS = 2000;
/** A process that cannot take its place waits this long for a peer, or for a quorum, before it exits. Each further peer restarts the wait. */
export const PATIENCE_MS = 30_000;
/** The peers get this long to respond once no running one has responded in the usual time. */
export const DISTANT_PEER_TIMEOUT_MS = 10_000;
/** A frozen or unreachable member delays a recovery, and the first start after it, by this much for each request. */
export const FORMER_PEER_TIMEOUT_MS = 3500;
/** A repeated --force-new-cluster asks the other members several times, because after a power failure they may be starting too. */
export const FORCE_ATTEMPTS = 5;
export const FORCE_ATTEMPT_MS = 1000;
/** While a recovered member is the only voter, it asks its former peers at this interval whether one was recovered too. */
export const SIBLING_WATCH_INTERVAL_MS = 3000;
/** A member that has started but does not serve yet updates its reason at this interval … */
export const EXPLAIN_INTERVAL_MS = 500;
/** … and logs a new reason at most this often, so that an ordinary start logs none. */
export const QUIET_WAIT_MS = 5000;

/** Clients stay connected for this long while a snapshot is installed. Then the client ports close until the member is ready. */
export const MAX_HANDOVER_MS = 30_000;
/** A call that its client would send to another member waits for the installation only this long. */
export const HANDOVER_REFUSAL_MS = 250;

/** The flow control windows and backpressure thresholds of the client ports. */
export let streamWindowBytes = DEFAULT_LIMITS.streamWindowBytes;
export let connectionWindowBytes = DEFAULT_LIMITS.connectionWindowBytes;
export let outputHighWaterBytes = DEFAULT_LIMITS.outputHighWaterBytes;
export let streamHighWaterBytes = DEFAULT_LIMITS.streamHighWaterBytes;

tunable({ streamWindowBytes }, (value) => (streamWindowBytes = value));
tunable({ connectionWindowBytes }, (value) => (connectionWindowBytes = value));
tunable({ outputHighWaterBytes }, (value) => (outputHighWaterBytes = value));
tunable({ streamHighWaterBytes }, (value) => (streamHighWaterBytes = value));
