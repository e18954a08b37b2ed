// Every bound of the v2 store, by name.
import { tunable } from '@quorate/base';

/** Events kept for watchers that ask for a past index (etcd: 1000). */
export const eventHistoryCapacity = 1000;

/** Default size of the values and long keys in those events: a history of longer ones reaches less far back. It is in every saved store. */
export const eventHistoryChars = 256 * 1024 * 1024;

/** Events that may wait for one watcher; one more removes the watcher (etcd: 100). */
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

/** Characters of a path and value that cost about as much to write down as a node: long ones count as several nodes. */
export const charsPerNode = 512;

/** Nodes that servers list in one go; larger listings are made in slices of this size (about two milliseconds). */
export let inlineListingNodes = 2000;

/** Bytes of JSON that are parsed in one go; their text is on the heap beside the tree that is being built. */
export let jsonPartBytes = 8 * 1024 * 1024;

/** What a node costs beside its path and value. */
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
