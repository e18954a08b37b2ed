import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkOpened, memberOf, testProcess } from '../testing/fixtures.ts';
import { forcesNewCluster, recordForce } from './forgotten-force.ts';

for (const [voters, selfHeal, acts] of [
  [3, true, false],
  [2, true, true],
  [3, false, true],
] as const) {
  test(`a left-in --force-new-cluster ${acts ? 'acts' : 'does not act'} while the rest of ${voters} voters is silent (--self-heal=${selfHeal})`, async (t) => {
    const own = testProcess(t);
    const { disk, paths, logger } = own;
    recordForce(disk, paths, logger);
    const flags = { forceNewCluster: true, selfHeal: selfHeal || undefined };
    const clock = { setTimer: (_: number, done: () => void) => done() } as never;
    const members = Array.from({ length: voters }, (_, at) => memberOf(at + 1));
    const check = checkOpened({ ...own, clock }, members, flags);
    await (acts ? check : assert.rejects(check, /has already acted.*etcdutl record .* --clear forced/));
    assert.equal(own.asked.filter((id) => id === 2).length, 5);
    assert.equal(forcesNewCluster(disk, paths, logger, flags), acts);
  });
}
