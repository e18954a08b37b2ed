// The tests of etcd 3.7's suites that are not run, by reason.
const EXCLUDED: Readonly<Record<string, readonly string[]>> = {
  "opens the member's store as a bbolt file": [
    'e2e/TestBreakConsistentIndexNewerThanSnapshot',
    'e2e/TestCompactHashCheckDetectCorruption',
    'e2e/TestCompactHashCheckDetectCorruptionWithFeatureGate',
    'e2e/TestCtlV3DefragOffline',
    'e2e/TestEtcdCorruptHash',
    'e2e/TestEtctlutlMigrate',
    'e2e/TestForceNewCluster_BackendConsistentIndexAheadOfWAL',
    'e2e/TestForceNewCluster_MemberCount',
    'e2e/TestHTTPLivezReadyzHandler',
    'e2e/TestPeriodicCheckDetectsCorruption',
  ],
  'expects snapshots at the same log indexes as Go etcd 3.6': ['e2e/TestV2DeprecationSnapshotMatches'],
  "expects the metrics of Go's runtime and of bbolt, among others": ['e2e/TestNoMetricsMissing'],
  'expects the v2 API to be removed': [
    'e2e/TestV2DeprecationEnforceDefaultValue',
    'e2e/TestV2DeprecationNotYet',
  ],
  "reads the debug log of Go's HTTP/2 library": ['common/TestAuthority'],
  'expects a TLS alert that Node.js cannot send': ['e2e/TestEtcdPeerCNAuth', 'e2e/TestEtcdPeerMultiCNAuth'],
};

/** Why the test `suite/TestName` is not run, or undefined. */
export function exclusionOf(name: string): string | undefined {
  return Object.entries(EXCLUDED).find(([, names]) => names.includes(name))?.[0];
}
