/** @quorate/testing: throw-away members and clusters inside a test process. */
export type { TestClusterMember } from './cluster-member.ts';
export { startTestCluster, type TestCluster, type TestClusterOptions } from './test-cluster.ts';
export { startTestMember, type TestMember, type TestOptions } from './test-member.ts';
