import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import { expectNotSuperseded } from '../../datadir/refusal.ts';
import {
  checkOpened,
  historyOf,
  memberOf,
  peerUrlsOf,
  standingOf,
  testProcess,
} from '../testing/fixtures.ts';

const restored = { ...historyOf(1), kind: 'restored' as const, id: undefined };
const initialCluster = [1, 2, 3].map((id) => `m${id}=${peerUrlsOf(id)}`).join();
const running = (ids: number[], history: MemberStanding['history']) =>
  standingOf(
    ids.map((id) => memberOf(id)),
    { history },
  );

/** Starts m1, which was restored as the only member at the URL of `storedAs`. */
function start(t: TestContext, { storedAs = 1, flags = {}, history = restored as object }, peer?: Standing) {
  const own = testProcess(t);
  own.setHistory(history as never);
  if (peer !== undefined) own.standings.set(2, peer);
  const announce = (): string => {
    assert.deepEqual(own.asked, [], 'it announces itself before it asks');
    return 'own';
  };
  const started = checkOpened({ ...own, announce }, [memberOf(storedAs)], { initialCluster, ...flags });
  return { started, expectNoRefusal: () => expectNotSuperseded(own.disk, own.paths.memberDir) };
}

test('a member that was restored without its flags does not start as a cluster of its own', async (t) => {
  const { started, expectNoRefusal } = start(t, { storedAs: 9 });
  await assert.rejects(started, /cluster of one member .* flags describe 3 members.* restore again/);
  // Other flags are enough to end the refusal.
  expectNoRefusal();
  for (const flags of [
    { initialCluster: `m1=${peerUrlsOf(1)}` },
    { forceNewCluster: true },
    { selfHeal: {} },
  ])
    await start(t, { storedAs: 9, flags }).started;
  await start(t, { storedAs: 9, history: { ...restored, id: historyOf(1).id } }).started;
});

test('a restored member does not start beside another restore that its flags name', async (t) => {
  const starting: Standing = { kind: 'waiting', token: 'other', founds: undefined, isRestored: true };
  for (const peer of [starting, running([2], restored)])
    for (const flags of [{}, { selfHeal: {} }]) {
      const { started, expectNoRefusal } = start(t, { flags }, peer);
      await assert.rejects(started, /restored as another cluster \(http:..127.0.0.2:2380\)/);
      assert.throws(expectNoRefusal, { reason: 'refused' });
    }
  for (const peer of [
    undefined,
    { kind: 'waiting', token: 'other', founds: 9n } as const,
    // This process under another name, and a survivor of the cluster that is being replaced.
    { ...starting, token: 'own' },
    running([1, 2, 3], restored),
  ])
    await start(t, {}, peer).started;
});
