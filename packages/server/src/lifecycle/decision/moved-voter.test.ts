import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { RelocatedData, type Standing } from '../../contracts/healing.ts';
import { objectionTo } from '../../datadir/evidence/gate.ts';
import { checkOpened, memberOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';

const SILENT: Standing = { kind: 'silent', reason: 'refused' };
const unstarted = memberOf(2, { name: '', clientURLs: [], isLearner: true });

/** Starts member 1 at another peer URL, on a directory that may be a clone. */
function startMoved(
  t: TestContext,
  other = unstarted,
  running: Record<number, Standing> = {},
  directory: 'unknown' | 'copy' = 'unknown',
): Promise<void> {
  const ask = async ([url]: readonly string[]): Promise<Standing> =>
    running[[1, 2].find((id) => peerUrlsOf(id)[0] === url) ?? 0] ?? SILENT;
  return checkOpened({ ...testProcess(t), ask }, [memberOf(1), other], {
    initialAdvertisePeerUrls: peerUrlsOf(4),
    origin: { directory },
  });
}

test('a moved sole voter starts if its learner has never run, and nobody of its cluster responds', async (t) => {
  await startMoved(t);
  await startMoved(t, unstarted, { 1: standingOf([memberOf(1)], { clusterId: 7n }) });
});

test('a clone of a sole voter does not start beside its source, or a learner that has started since', async (t) => {
  const standing = standingOf([memberOf(1), memberOf(2)], { clusterId: 9n });
  for (const id of [1, 2]) await assert.rejects(startMoved(t, unstarted, { [id]: standing }), RelocatedData);
});

test('silence does not start a moved member that has a voter, or a learner that has run', async (t) => {
  for (const other of [{ ...unstarted, isLearner: false }, memberOf(2, { isLearner: true })])
    await assert.rejects(startMoved(t, other), RelocatedData);
});

test('silence does not start a proven copy of a sole voter', async (t) => {
  await assert.rejects(startMoved(t, unstarted, {}, 'copy'), RelocatedData);
});

test('a member at a peer URL that its cluster does not list is not told that it is a copy', () => {
  const objection = objectionTo({ step: 'run a copy', id: 1n, leadsHere: false });
  assert.match(String(objection), /^the cluster lists member 1 at another peer URL.* may be a copy/);
});
