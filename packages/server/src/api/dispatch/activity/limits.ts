// Limits that keep the memory and CPU time of activity tracking fixed.
import { tunable } from '@quorate/base';

/** The window consists of this many complete periods and the current one. */
export const completePeriods = 6;
export const periodMs = 10_000;

/** Rows of each table in each period. */
export let maxRowsPerPeriod = 256;
/** Rows of each table in a response. */
export const maxReportedRows = 100;
/** Rows that a table keeps while a response is computed. */
export let maxWorkingRows = 4096;
export let maxSlowestRequests = 20;

/**
 * For the report of space usage by prefix (`SpaceRequest`): the maximum length of the requested prefix, and of the name of a key
 * or directory directly below it.
 */
export const maxSpaceNameBytes = 1024;
export const maxPrefixDepth = 6;
/** The maximum number of prefixes under which one txn is counted. */
export let maxTxnPrefixes = 16;

/** Above this many requests and watch responses a second, only a sample of about this size is recorded. */
export let samplesPerSecond = 200;
/** Requests of these sizes are always recorded. */
export let largeRequestBytes = 32 * 1024;
export let largeRequestKeys = 100;

tunable({ maxRowsPerPeriod }, (value) => (maxRowsPerPeriod = value));
tunable({ maxWorkingRows }, (value) => (maxWorkingRows = value));
tunable({ maxSlowestRequests }, (value) => (maxSlowestRequests = value));
tunable({ maxTxnPrefixes }, (value) => (maxTxnPrefixes = value));
tunable({ samplesPerSecond }, (value) => (samplesPerSecond = value));
tunable({ largeRequestBytes }, (value) => (largeRequestBytes = value));
tunable({ largeRequestKeys }, (value) => (largeRequestKeys = value));
