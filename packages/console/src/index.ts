/** @quorate/console: the web console's HTTP handler, and the parts of its model that etcdctl shares. */
export { type ConsoleOptions, createConsoleHandler } from './handler.ts';
export {
  type Activity,
  MEASURES,
  type Measure,
  rank,
  readActivity,
  readSpace,
  type Space,
  type Usage,
} from './model/activity/activity.ts';
export { formatPerSecond, notesOn, perSecond } from './model/activity/describe.ts';
export { mergeActivity } from './model/activity/merge.ts';
export { type Bytes, escapeBytes } from './model/bytes.ts';
export { type ConsoleConfig, TOKEN_HEADER } from './model/config.ts';
export { toleranceOf } from './model/doctor/availability.ts';
export { diagnose } from './model/doctor/diagnose.ts';
export {
  type ClusterFacts,
  type Finding,
  type MemberFacts,
  type OpenPort,
  peerIdsOf,
  shellWord,
} from './model/doctor/facts.ts';
export * from './model/edits/commit-edits.ts';
export * from './model/edits/describe-edits.ts';
export * from './model/edits/key-space.ts';
export * from './model/edits/past-changes.ts';
export * from './model/edits/plan-apply.ts';
export * from './model/edits/plan-undo.ts';
export * from './model/edits/read-key-file.ts';
export * from './model/edits/write-key-file.ts';
export { formatCount, formatSize, plural } from './model/format.ts';
export { type KeyRange, UNBOUNDED } from './model/key-range.ts';
export { Metrics } from './model/metrics.ts';
