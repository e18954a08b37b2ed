// Store snapshots: those sent to clients and peers, and those received from peers or imported from Go etcd. See DESIGN.md.
export {
  dropStaged,
  stageSnapshot,
} from './install.ts';
export { IntakeThread, type StagedIndex, StoreIntake } from './intake.ts';
export { openMaintenanceSnapshot } from './maintenance.ts';
export { prepareStore } from './prepare.ts';
export { SnapshotProvider } from './provider.ts';
