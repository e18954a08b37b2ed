// The core of `etcdutl recover`, which the simulator also runs. Not meant for embedders.
export { type RecoverOptions, type Recovery, recoverMember } from './bootstrap/recover.ts';
export { checkQuorumIsLost } from './bootstrap/running-quorum.ts';
export { chooseSurvivor, needsRecovery, type Survivor, surveyMember } from './bootstrap/survey.ts';
