import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { silentLogger } from '../../contracts/logger.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { checkForceIsNew, forcesNewCluster, recordForce } from './forgotten-force.ts';
import type { OpenedLog } from './open-log.ts';
import type { Startup } from './startup.ts';

for (const [voters, selfHeal, acts] of [
  [3, true, false],
  [2, true, true],
  [3, false, true],
] as const) {
  test(`a left-in --force-new-cluster ${acts ? 'acts' : 'does not act'} while the rest of ${voters} voters is silent (--self-heal=${selfHeal})`, async (t) => {
    const paths = { memberDir: testDirectory(t) } as DataPaths;
    recordForce(nodeDisk, paths, silentLogger);
    const settings = { forceNewCluster: true, selfHeal };
    const host = {
      disk: nodeDisk,
      clock: { setTimer: (_: number, done: () => void) => done() },
      inquirer: { members: async () => undefined },
    };
    const members = Array.from({ length: voters }, (_, at) => ({
      id: BigInt(at + 1),
      name: `m${at}`,
      peerURLs: [`http://m${at}:2380`],
      clientURLs: [`http://m${at}:2379`],
      isLearner: false,
    }));
    const check = checkForceIsNew(
      { host, settings, paths } as unknown as Startup,
      { memberId: 1n, clusterId: 9n } as OpenedLog,
      members,
    );
    await (acts ? check : assert.rejects(check, /has already acted.*etcdutl record .* --clear forced/));
    assert.equal(forcesNewCluster(nodeDisk, paths, silentLogger, settings), acts);
  });
}
