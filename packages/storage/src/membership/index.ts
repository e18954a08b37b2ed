export * from './cluster-member.ts';
export * from './founding.ts';
export * from './history.ts';
export * from './record-file.ts';
export * from './restored-log.ts';
