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

const HEALING = [{ selfHeal: true }, { runbook: 'drawn' }];
const CLUSTERS = 'test/cluster/(evidence|histories|join|rejoin|self-heal)';

/** @type {Record<string, Record<string, Area>>} */
export const SCOPES = {
  core: {
    core: {
      code: paths(
        'raft/',
        'storage/(wal|mvcc)/',
        'server/(state/(apply|lease|auth)|member/(admission|log)|api/v3)/',
        String.raw`(base|host)/(\w+/)?(disk(?!-lock-windows|/)|durable-file|file-lock|sync-|bounded-write)`,
      ),
      tests: paths(
        String.raw`(base|raft|storage|server|simulator)/(?!.*\.long\.)`,
        String.raw`test/(raft|model)/(?!.*\.long\.)`,
      ),
      simulations: [{}],
    },
  },
  operations: {
    evidence: {
      code: paths('server/datadir/evidence/'),
      tests: paths('server/(datadir/evidence|lifecycle|member/history)/', CLUSTERS),
      simulations: HEALING,
    },
    lifecycle: {
      code: paths('server/lifecycle/'),
      tests: paths(
        'server/(lifecycle/|embed/|member/(member|failure))',
        'test/cluster/(addresses|peer-tls|snapshot-clients|start-without-quorum)',
        'test/storage/damage',
        CLUSTERS,
      ),
      simulations: HEALING,
    },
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
      code: paths('server/maintenance/archive/', 'recovery/archive/'),
      tests: paths('server/maintenance/archive/', '(recovery|test)/archive/'),
      simulations: [{ archive: true }],
    },
    backups: {
      code: paths('server/maintenance/backup/'),
      tests: paths('server/maintenance/backup/', 'test/(docs|snapshot)/backup'),
      simulations: [],
    },
    repair: {
      code: paths('recovery/repair/'),
      tests: paths('recovery/repair/', 'ctl/etcdutl/(repair|seeded-damage)', 'test/storage/repair'),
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
