// The checks that keep one member from replacing its cluster, for one to five members in every state. Member 0 is this one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { sequences, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import type { Standing } from '../contracts/healing.ts';
import { silentLogger } from '../contracts/logger.ts';
import { dataPaths, makeDataDirs } from '../datadir/data-dir.ts';
import { forcesNewCluster, recordForce } from './bootstrap/forgotten-force.ts';
import { checkOpened, findMajority, standingOf } from './testing/fixtures.ts';

const STATES = ['running', 'silent', 'unstarted', 'in another cluster', 'learner'] as const;
/** The causes for which a running voter may be sick. */
const SICK = ['files-lost', 'disk-stalled', 'apply-stalled', 'disk-full', 'no-leader'] as const;

function clusterOf(peers: readonly string[]) {
  const states = ['own', ...peers];
  const members = states.map((state, at) => ({
    id: BigInt(at + 1),
    name: `${at}`,
    peerURLs: [`${at}`],
    clientURLs: state === 'unstarted' ? [] : [`${at}`],
    isLearner: state === 'learner',
  }));
  const standingAt = (url: string): Standing => {
    const state = states[Number(url)];
    if (state === 'in another cluster') return standingOf(members.slice(1), { clusterId: 2n });
    if (state === 'silent' || state === 'unstarted') return { kind: 'silent', reason: '' };
    return standingOf(members, { sickCauses: SICK.filter((cause) => cause === state) });
  };
  const count = (...wanted: string[]): number => states.filter((state) => wanted.includes(state)).length;
  return { states, members, standingAt, count };
}

const peerLists = [0, 1, 2, 3, 4].flatMap((length) => sequences(STATES, length));

test('a recovery is refused exactly if the running voters that have their files outnumber the rest', async () => {
  const withSick = [0, 1, 2, 3, 4].flatMap((length) => sequences([...STATES, ...SICK], length));
  for (const { states, members, standingAt, count } of withSick.map(clusterOf)) {
    const found = await findMajority(
      standingAt,
      ['0'],
      members.map(({ name }) => name),
    );
    const withFiles = count('running', ...SICK) - count('files-lost');
    assert.equal(found.length > 0, withFiles > states.length - count('learner') - withFiles, String(states));
  }
});

test('a left-in --force-new-cluster removes no running member, and no quorum that may have newer writes', async (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  makeDataDirs(nodeDisk, paths);
  const disk: Disk = Object.assign(Object.create(nodeDisk), {
    syncDirectory() {},
    open: (...args: Parameters<Disk['open']>) => Object.assign(nodeDisk.open(...args), { dataSync() {} }),
  });
  const clock = { setTimer: (_: number, done: () => void) => done() } as never;
  const settings = { forceNewCluster: true, selfHeal: true };
  // Each case writes files, so only one order of the peers is tried.
  const sorted = peerLists.filter((peers) => String(peers) === String(peers.toSorted()));
  for (const { states, members, standingAt, count } of sorted.map(clusterOf)) {
    const ask = async ([url = '']: readonly string[]) => standingAt(url);
    const check = () => checkOpened({ disk, clock, paths, ask, logger: silentLogger }, members, settings);
    // After a start without the flag, its next use is deliberate.
    assert.equal(forcesNewCluster(disk, paths, silentLogger, {}), false);
    await check();
    recordForce(disk, paths, silentLogger);
    const isSafe =
      count('running', 'learner') === 0 && count('silent', 'in another cluster') <= count('own', 'unstarted');
    await (isSafe ? check() : assert.rejects(check, /has already acted/, String(states)));
    assert.equal(forcesNewCluster(disk, paths, silentLogger, settings), isSafe, String(states));
  }
});

test('the holder of a pair is a quorum while it serves alone and has its files', async () => {
  const { members } = clusterOf(['running']);
  for (const [fields, isQuorum] of [
    [{ isAlone: true }, true],
    [{ isAlone: true, sickCauses: ['files-lost'] }, false],
    [{ waitsForHolder: 0n }, false],
  ] as const) {
    const standing = standingOf(members, fields);
    assert.equal((await findMajority(() => standing, ['0'], ['1'])).length > 0, isQuorum);
  }
});
