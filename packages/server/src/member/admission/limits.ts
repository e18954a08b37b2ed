// Limits of admission. None of them is a setting; DESIGN.md gives the reasons.
import { assert, tunable } from '@quorate/base';
import { memoryShare } from '../../contracts/memory.ts';

/** Election timeouts after the loss of a leader during which new `hasleader` calls wait for the next one. */
export const electionWaitTimeouts = 2;

/** The most calls that one waiting room holds, and the most memory that their requests may take. */
export const maxWaitingCalls = 20_000;
export let maxWaitingRequestBytes = memoryShare(1 / 8, 256 * 1024 * 1024);
/** Requests up to this size do not count against `maxWaitingRequestBytes`. */
export let usualRequestBytes = 512;

/** Requests that may wait in the write queue, and in the read queue, and the memory that they may take in each. */
export let maxQueuedRequests = 65_536;
export let maxQueuedBytes = memoryShare(1 / 8);
/** Memory of a waiting request, without its content. */
export const queuedRequestOverheadBytes = 1024;
/** Admin calls are refused while this many writes wait for the next batch. */
export const maxNextWrites = 20_000;
/** A write is reauthorized at most this many times before its client gets "revision of auth store is old". */
export const maxReauthorizations = 8;
/** How often waiting writes check whether the store is still busy. */
export const pollIntervalMs = 5;

/** Write costs are in units of one small put. These many bytes, operations of a txn or scanned keys cost one more unit. */
export const bytesPerUnit = 4 * 1024;
export const operationsPerUnit = 4;
export const keysPerUnit = 32;
/**
 * A txn is not charged for the keys of a branch that it is not expected to take. This limits the
 * total of such keys over all txns in flight. A single txn may exceed it.
 */
export let maxWaivedKeys = 500_000;
/** No write costs more. */
export const maxWriteUnits = 4096;

/** The units that may be in flight. Smaller batches than the minimum cost noticeably more CPU time for each write. */
export let minWindowUnits = 512;
/**
 * If a window of `minWindowUnits` takes longer than this, latency matters more than CPU time, and the window may shrink further.
 */
export const tolerableLatencyMs = 50;
export let smallestWindowUnits = 64;
export let initialWindowUnits = 1024;
export const maxWindowUnits = 16_384;
/** The window is sized so that a write takes this multiple of the lowest recent latency, plus the slack. */
export const targetLatencyFactor = 3;
export const targetLatencySlackMs = 15;
/** The lowest latency is measured again in each such period. */
export const latencyPeriodMs = 10_000;
/**
 * To measure it, a full window shrinks to `probeUnits` until `probeSamples` writes are timed or their latencies total `probeMs`.
 */
export let probeUnits = 32;
export const probeSamples = 4;
export const probeMs = 40;
/** The window also probes when writes take twice the target latency, at most once in this interval. */
export const probeIntervalMs = 2000;
/**
 * A probe may raise the lowest latency only if at most this many entries, from any member, were applied during each timed write.
 */
export const probeEntries = 256;
/** Units beyond the window for connections that have nothing waiting, and for lease revocations. */
export let spareUnits = 64;
export let revocationUnits = 256;

/** This many reads at the start of a slice run regardless of the time budget. */
export let freeReadsPerTurn = 8;
/** A stream with many waiting requests is served for at most this long. The read queue then yields to the event loop. */
export let streamTurnMs = 0.5;
/** Read costs are in units of this time. The limit keeps a pause of the process from being charged to one caller. */
export const readUnitMs = 0.02;
export const maxReadUnits = 256;

/** Connections that `top` tells apart, and how long it shows one after its last request was held back. */
export let maxHeldBackConnections = 1024;
export const heldBackMemoryMs = 60_000;
/** Combinations of queue and host that the metrics tell apart. */
export let maxHeldBackSeries = 100;

assert(
  minWindowUnits <= initialWindowUnits && initialWindowUnits <= maxWindowUnits,
  'the window starts in range',
);

tunable({ maxWaitingRequestBytes }, (value) => (maxWaitingRequestBytes = value));
tunable({ usualRequestBytes }, (value) => (usualRequestBytes = value));
tunable({ maxQueuedRequests }, (value) => (maxQueuedRequests = value));
tunable({ maxQueuedBytes }, (value) => (maxQueuedBytes = value));
tunable({ maxWaivedKeys }, (value) => (maxWaivedKeys = value));
tunable({ minWindowUnits }, (value) => (minWindowUnits = value));
tunable({ smallestWindowUnits }, (value) => (smallestWindowUnits = value));
tunable({ initialWindowUnits }, (value) => (initialWindowUnits = value));
tunable({ probeUnits }, (value) => (probeUnits = value));
tunable({ spareUnits }, (value) => (spareUnits = value));
tunable({ revocationUnits }, (value) => (revocationUnits = value));
tunable({ freeReadsPerTurn }, (value) => (freeReadsPerTurn = value));
tunable({ streamTurnMs }, (value) => (streamTurnMs = value));
tunable({ maxHeldBackConnections }, (value) => (maxHeldBackConnections = value));
tunable({ maxHeldBackSeries }, (value) => (maxHeldBackSeries = value));
