// Flags for cluster bootstrap, membership and compaction.
import { noop, section } from '../flag-spec.ts';

const flag = section('Clustering');

export const clusteringFlags = [
  flag.urls(
    'initial-advertise-peer-urls',
    'http://localhost:2380',
    'Peer URLs to advertise to the other members.',
  ),
  flag.text('initial-cluster', '', 'Initial members as name=url pairs; defaults to this member alone.'),
  flag.choice(
    'initial-cluster-state',
    ['new', 'existing'],
    'new',
    "'new' bootstraps a cluster; 'existing' joins one.",
  ),
  flag.text('initial-cluster-token', 'etcd-cluster', 'Token that makes the cluster ID unique at bootstrap.', {
    field: 'initialClusterToken',
  }),
  flag.urls('advertise-client-urls', 'http://localhost:2379', 'Client URLs to advertise in the member list.'),
  flag.bool('strict-reconfig-check', true, 'Reject membership changes that would lose quorum.', {
    field: 'strictReconfigCheck',
  }),
  flag.bool(
    'pre-vote',
    true,
    "Run Raft's pre-vote phase, so that a rejoining member does not disrupt the leader.",
    { field: 'preVote' },
  ),
  flag.int(
    'leader-priority',
    0,
    'From -1000 to 1000. A healthy member takes over from a leader with a lower priority.',
    { min: -1000, max: 1000, field: 'leaderPriority' },
  ),
  flag.text(
    'witness-url',
    '',
    'Lets either of two voters go on alone: s3://bucket/prefix, or file:///path on a shared file system. Empty disables it.',
  ),
  flag.text('auto-compaction-retention', '0', 'History that automatic compaction keeps; 0 disables it.'),
  flag.choice(
    'auto-compaction-mode',
    ['periodic', 'revision', 'space'],
    'periodic',
    "Unit of the retention: 'periodic' (a duration; a bare number means hours) or 'revision' (a count). 'space' takes no retention and compacts as the quota nears.",
  ),
  flag.bool(
    'enable-v2',
    true,
    'Serve the v2 API. If set to true, v3 authentication leaves the v2 keys open, as in etcd.',
    { field: 'enableV2' },
  ),
  flag.choice(
    'v2-deprecation',
    ['not-yet', 'write-only', 'write-only-skip-check', 'write-only-drop-data', 'gone'],
    'not-yet',
    'Quorate keeps the v2 API; --enable-v2=false disables it.',
    noop,
  ),
  flag.text(
    'cluster-version-limit',
    '',
    'Maximum cluster version, such as 3.4. Keeps log entries readable by that etcd release.',
  ),
  flag.int('max-learners', 1, 'Maximum number of learners in the cluster.', {
    min: 0,
    aliases: ['experimental-max-learners'],
    field: 'maxLearners',
  }),
  flag.bool('next-cluster-version-compatible', false, 'This flag is specific to etcd 3.4.', noop),
];
