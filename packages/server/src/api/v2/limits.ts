// Bounds of the v2 HTTP API.
import { memoryShare } from '../../contracts/memory.ts';

/** Largest form body; Go's net/http has the same bound. */
export const maxFormBytes = 10 * 1024 * 1024;

/** Fields of a form or a query, as in newer Go: millions of them would hold the loop for seconds. */
export const maxFormFields = 10_000;

/** Largest JSON body of a membership request. */
export const maxJsonBytes = 1024 * 1024;

/** Large request bodies and responses in transfer, all together. */
export const maxTransferBytes = memoryShare(1 / 8);

/** Bodies above this size count as large, and are sent in pieces of this size. */
export const transferPieceBytes = 64 * 1024;

/** When memory is short, a transfer that has made no progress for this long is disconnected. */
export const stalledTransferMs = 5000;

/** About what one step of a large listing holds. */
export const listingStepBytes = 1024 * 1024;
