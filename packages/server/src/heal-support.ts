// The core of --self-heal, which the simulator also runs. Not meant for embedders.
export type { MemberOrigin, RosterChange, Standing } from './contracts/healing.ts';
export { type DataPaths, dataPaths, lockDataDir } from './datadir/data-dir.ts';
export type { RunningPeer } from './heal/decide.ts';
export { Healer, type Started } from './heal/healer.ts';
export type { HealNetwork, Reception, Seeds } from './heal/parts.ts';
export { changeRoster, standingOf } from './peer/requests/healing-service.ts';
