/** Flags of snapshot restore, which etcdutl and etcdctl both have. */
import { type FlagDefinition, flag } from '../cli/flag-set.ts';
import { DEFAULT_NAME, DEFAULT_PEER_URL, DEFAULT_TOKEN } from './limits.ts';

export const restoreFlags: readonly FlagDefinition[] = [
  flag('data-dir', 'string', 'Data directory to create. Default: NAME.etcd.'),
  flag('wal-dir', 'string', 'WAL directory to create, if outside the data directory.'),
  flag('name', 'string', 'Name of the member.', DEFAULT_NAME),
  flag(
    'initial-cluster',
    'string',
    'Members of the new cluster, as comma-separated name=peer-url pairs.',
    `${DEFAULT_NAME}=${DEFAULT_PEER_URL}`,
  ),
  flag('initial-cluster-token', 'string', 'Token of the new cluster.', DEFAULT_TOKEN),
  flag('initial-advertise-peer-urls', 'string', "The member's peer URLs.", DEFAULT_PEER_URL),
  flag(
    'skip-hash-check',
    'bool',
    'Accept a wrong or missing hash, as in a file copied from a data directory.',
  ),
  flag(
    'skip-damaged-revisions',
    'bool',
    'Leave out the revisions of a store file or rescue that fail their checksum; their keys revert or vanish.',
  ),
  flag('initial-memory-map-size', 'int', 'Has no effect: memory is mapped as needed.'),
  flag(
    'bump-revision',
    'int',
    'Increase the revision and the v2 index by this amount, so that none repeats; 0 keeps them, as etcd does. The default is not added again to a file that archive restore has bumped.',
    '1000000000',
  ),
  flag('mark-compacted', 'bool', 'Mark the bumped revision as compacted. A bump requires it.', 'true'),
];
