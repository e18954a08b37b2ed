export { fromPlain, mergeChunks, methodNamed, toPlain } from './drawn/messages.ts';
export { KEYS, PASSWORD, type Scope, USERS } from './drawn/scope.ts';
export { drawV2, isExpirationOf, parseV2Body, toHttp } from './drawn/v2-requests.ts';
export { V3Requests } from './drawn/v3-requests.ts';
export { difference, type Expected, type Plain, show } from './model/expected.ts';
export { type Call, execute, type V3Method } from './model/model.ts';
export { EMPTY_STATE, type State } from './model/state.ts';
export { type V2Call, v2Events } from './model/v2.ts';
export { WatchStreamModel } from './model/watch-stream.ts';
export * from './sim-disk.ts';
export { SIM_SECTOR_BYTES, type SimLoss } from './sim-disk-content.ts';
export { AnswerJudge, type RangeAnswer, type RangeQuestion } from './simulation/checkers/answers.ts';
export { LeaseChecker, type TrackedLease } from './simulation/checkers/leases.ts';
export { checkRegisters } from './simulation/checkers/registers.ts';
export { WatchJudge } from './simulation/checkers/watches.ts';
export { checkWrites } from './simulation/checkers/writes.ts';
export { Draw } from './simulation/draw.ts';
export {
  compareEndings,
  comparePairs,
  describeEnding,
  type Ending,
  isWhole,
  judgeOutage,
} from './simulation/healing/outages/judge.ts';
export { performOutage } from './simulation/healing/outages/perform.ts';
export {
  drawOutage,
  drawPairOutage,
  parseOutage,
  withoutWitness,
} from './simulation/healing/outages/script.ts';
export type { OutageSite, Restore, Setup } from './simulation/healing/outages/site.ts';
export { judgeRunbook } from './simulation/healing/runbooks/judge.ts';
export { performRunbook } from './simulation/healing/runbooks/perform.ts';
export type {
  Backup,
  Image,
  MemberCommand,
  Site,
  StartFlags,
  View,
} from './simulation/healing/runbooks/site.ts';
export { HOSTS } from './simulation/healing/runbooks/steps.ts';
export { History, type Operation } from './simulation/history.ts';
export { MUTATIONS, type Mutation } from './simulation/mutations.ts';
export { PROFILE_NAMES, PROFILE_PERIOD, type Profile, profileOf } from './simulation/profiles.ts';
export * as requests from './simulation/requests.ts';
export { RevisionLog } from './simulation/revision-log.ts';
export {
  drawSettings,
  type FaultKind,
  type FaultWeights,
  FULL_SIZE,
  type GivenSettings,
  type OperationKind,
  type OperationWeights,
  type SimSettings,
} from './simulation/settings.ts';
export { changedSettings, type ShrinkOptions, type Shrunk, shrink } from './simulation/shrink.ts';
export { SIMULATION_NODE_OPTIONS, type SimulateOptions, simulate } from './simulation/simulate.ts';
export { drawLimits, SIMULATED_LIMITS, UNSIMULATED_LIMITS } from './simulation/small-limits.ts';
export type { Report, Violation } from './simulation/violation.ts';
export type { SimResult } from './simulation/world.ts';
