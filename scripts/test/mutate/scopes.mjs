// The code that `npm run mutate` changes, and the tests that judge each area of it.

/**
 * @typedef {object} Area
 * @property {RegExp} code the built files to change
 * @property {RegExp} tests the built test files that judge them. Long ones run last.
 * @property {object[]} simulations the settings of each run of the simulator
 */

/** Matches the built files whose paths begin with one of these patterns, which leave out `packages` and `dist`. */
const paths = (...patterns) =>
  new RegExp(`^(packages/)?(${patterns.map((pattern) => pattern.replace('/', '/dist/')).join('|')})`);

const HEALING = [{ selfHeal: true }, { runbook: 'drawn' }, { runbook: 'outage' }];

/** @type {Record<string, Record<string, Area>>} */
export const SCOPES = {
  core: {
    core: {
      code: paths(
        'raft/',
        'server/(state/(apply|lease|auth)|member/(admission|log)|api/v3)/',
        String.raw`(base|host)/(\w+/)?(disk(?!-lock-windows|/)|durable-file|file-lock|sync-|bounded-write)`,
      ),
      tests: paths(
        String.raw`(base|host|raft|storage|server|simulator)/(?!.*\.long\.)`,
        String.raw`test/(raft|model)/(?!.*\.long\.)`,
      ),
      simulations: [{}],
    },
  },
  store: {
    store: {
      code: paths('storage/(backend/|mvcc/|entry-run)'),
      tests: paths(
        'storage/(backend|mvcc|pages|interchange)/',
        'server/(state/apply|member/log|maintenance/(compactor|corruption))/',
        'test/(model/member|stored-data/single-member)',
      ),
      simulations: [{}],
    },
    files: {
      code: paths('storage/(pages|bbolt|interchange)/'),
      tests: paths(
        'storage/(backend|pages|bbolt|interchange)/',
        'server/(peer/snapshot|lifecycle/bootstrap/|maintenance/backup/)',
        'recovery/repair/',
        'ctl/etcdutl/(snapshot-restore|seeded-damage)',
        'test/stored-data/single-member',
      ),
      simulations: [],
    },
    wal: {
      code: paths('storage/(wal|snap)/'),
      tests: paths(
        'storage/(wal|snap)/',
        'server/(datadir|lifecycle/bootstrap|member/log)/',
        'simulator/(wal-model|sim-disk-wal)',
        'recovery/repair/',
      ),
      simulations: [{}],
    },
  },
  lifecycle: {
    lifecycle: {
      code: paths('server/(lifecycle|datadir)/', 'storage/membership/', 'admin/voters'),
      tests: paths(
        'server/(lifecycle/|datadir/|embed/|member/(member|failure|history/|witness/)|state/membership/)',
        'admin/(voters|quorum)',
        'simulator/(sim-disk-record|simulation/(healing/|scenarios/joining))',
        'ctl/etcdutl/(members|snapshot-restore)',
        'test/cluster/(addresses|evidence|histories|join|peer-tls|rejoin|self-heal|snapshot-clients|start-without-quorum)',
        'test/(storage/(damage|record)|stored-data/clusters)',
      ),
      simulations: HEALING,
    },
    witness: {
      code: paths('server/(member|maintenance)/witness/'),
      tests: paths(
        'server/member/witness/',
        'simulator/simulation/(scenarios/witness|healing/outages/pairs)',
        'test/witness/(?!server-power)',
      ),
      simulations: [{ witness: true }, { runbook: 'pair-outage' }],
    },
    repair: {
      code: paths('recovery/repair/'),
      tests: paths('recovery/repair/', 'ctl/etcdutl/(repair|seeded-damage)', 'test/storage/repair'),
      simulations: [],
    },
    restore: {
      code: paths('recovery/(?!repair/|archive/|switch-back/)'),
      tests: paths(
        'recovery/repair/',
        'ctl/(etcdutl/(members|snapshot-restore)|v2/backup)',
        'test/(snapshot/(etcdutl|ownership|rescue|restore-bump)|storage/record|etcdctl/tools)',
      ),
      simulations: [],
    },
    replay: {
      code: paths('recovery/archive/'),
      tests: paths('recovery/archive/', 'test/archive/(choices|old|restore)'),
      simulations: [],
    },
    'switch-back': {
      code: paths('recovery/switch-back/'),
      tests: paths('test/switch-back/'),
      simulations: [],
    },
  },
  operations: {
    history: {
      code: paths('server/member/history/'),
      tests: paths(
        'server/(member/history|lifecycle/(bootstrap|recover))/',
        'test/cluster/(evidence|histories)',
      ),
      simulations: HEALING,
    },
    leadership: {
      code: paths('server/member/leadership/'),
      tests: paths(
        'server/member/(leadership/|fitness/|member)',
        'simulator/simulation/scenarios/(links|priority|slowness)',
        'test/cluster/leader-priority',
      ),
      simulations: [{}],
    },
    archive: {
      code: paths('server/maintenance/archive/'),
      tests: paths('server/maintenance/archive/', '(recovery|test)/archive/'),
      simulations: [{ archive: true }],
    },
    backups: {
      code: paths('server/maintenance/backup/'),
      tests: paths('server/maintenance/backup/', 'test/(docs|snapshot)/backup'),
      simulations: [],
    },
    recipes: {
      code: paths('client/recipes/'),
      tests: paths(
        'client/(recipes/|concurrency)',
        'test/model/recipes/',
        'test/client/(contention|coordination|full-queue|obstacles|outages|recipes|schedule|work-queue)',
      ),
      simulations: [],
    },
  },
};
