// Bounds of the v2 HTTP API.
import { tunable } from '@quorate/base';
import { memoryShare } from '../../contracts/memory.ts';

/** Largest form body; Go's net/http has the same bound. */
export const maxFormBytes = 10 * 1024 * 1024;

/** The maximum number of fields in a form or query, as in newer Go. Millions would block the event loop for seconds. */
export const maxFormFields = 10_000;

/** Largest JSON body of a membership request. */
export const maxJsonBytes = 1024 * 1024;

/** The memory budget of all large request bodies and responses in flight. */
export const maxTransferBytes = memoryShare(1 / 8);

/** Bodies above this size count as large, and are sent in pieces of this size. */
export let transferPieceBytes = 64 * 1024;

/** When memory is short, a transfer that has made no progress for this long is disconnected. */
export const stalledTransferMs = 5000;

/** The approximate memory that one step of a large listing needs. */
export const listingStepBytes = 1024 * 1024;

/** The size limit of the cache of encoded events for watchers with a backlog. */
export let maxCachedLineBytes = 4 * 2 ** 20;

tunable({ transferPieceBytes }, (value) => (transferPieceBytes = value));
tunable({ maxCachedLineBytes }, (value) => (maxCachedLineBytes = value));
