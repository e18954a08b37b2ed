// Every bound of the v2 store, by name.
import { tunable } from '@quorate/base';

/** Events kept for watchers that ask for a past index (etcd: 1000). */
export const eventHistoryCapacity = 1000;

/**
 * The default limit on the total size of the values and long keys in the event history. With large values, the history therefore
 * holds fewer events. Every saved store includes the history.
 */
export const eventHistoryChars = 256 * 1024 * 1024;

/** The most events that a watcher may buffer. One more ends the watch (etcd: 100). */
export const watcherBufferCapacity = 100;

/** Expirations before this Unix second (2000-01-01T00:00:00Z) mean "permanent" when a node is created. */
export const minExpirationSeconds = 946_684_800;

/** Store version that etcd writes into its snapshots. */
export const storeVersion = 2;

/** Children of one directory sorted in one go; larger directories are sorted in runs and merged. */
export let sortRunLength = 2048;
/** A run also ends once its names have this many characters. */
export let sortRunChars = 256 * 1024;

/** Bytes of JSON text gathered before it is encoded into a chunk of a saved store. */
export let saveChunkChars = 64 * 1024;

/** Serializing this many characters of path and value costs about as much as one node, so a long node counts as several. */
export const charsPerNode = 512;

/** Nodes that servers list in one go; larger listings are made in slices of this size (about two milliseconds). */
export let inlineListingNodes = 2000;

/**
 * JSON is parsed in parts of about this many bytes, because a part's text is on the heap in addition to the tree that is being
 * built.
 */
export let jsonPartBytes = 8 * 1024 * 1024;

/** The bytes charged for a node in addition to its path and value. */
export const nodeOverheadBytes = 320;

/** Keys up to this length do not count against the size of the history; its capacity bounds them. */
export const shortKeyChars = 256;

/** Nodes of deleted directories that are released in one step. */
export let sweepStepNodes = 2000;

/** Nodes that expire with one SYNC entry, apart from ties. */
export let expiryBatchNodes = 2000;

tunable({ sortRunLength }, (value) => (sortRunLength = value));
tunable({ sortRunChars }, (value) => (sortRunChars = value));
tunable({ saveChunkChars }, (value) => (saveChunkChars = value));
tunable({ inlineListingNodes }, (value) => (inlineListingNodes = value));
tunable({ jsonPartBytes }, (value) => (jsonPartBytes = value));
tunable({ sweepStepNodes }, (value) => (sweepStepNodes = value));
tunable({ expiryBatchNodes }, (value) => (expiryBatchNodes = value));
