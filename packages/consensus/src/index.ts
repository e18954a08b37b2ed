export { Consensus } from './consensus.ts';
export type * from './contract.ts';
