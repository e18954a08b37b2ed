// Flags for joining a running cluster in one step.
import { secret, section } from '../flag-spec.ts';

const flag = section('Joining');

export const joinFlags = [
  flag.bool(
    'self-heal',
    false,
    'Found, join or rejoin the cluster, whichever the data directory and the peers require.',
  ),
  flag.list(
    'join',
    '',
    'Client URLs of a cluster to join as a learner, then as a voter. Ignored once joined.',
  ),
  flag.duration(
    'join-timeout',
    '10m0s',
    'Time allowed for joining, after which the learner is removed again.',
  ),
  flag.text(
    'join-cacert',
    '',
    'CA bundle that verifies the client URLs for --join and --self-heal; defaults to --trusted-ca-file.',
  ),
  flag.text('join-cert', '', 'Client certificate for those URLs.'),
  flag.text('join-key', '', 'Key of --join-cert.'),
  flag.text('join-user', '', 'User with the root role, as name or name:password.', secret),
  flag.text('join-password', '', 'Password of --join-user.', secret),
];
