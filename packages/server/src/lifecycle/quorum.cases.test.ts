// The checks that keep one member from replacing its cluster, for one to five members in every state. Member 0 is this one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { sequences, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { silentLogger } from '../contracts/logger.ts';
import { dataPaths, makeDataDirs } from '../datadir/data-dir.ts';
import { checkForceIsNew, forcesNewCluster, recordForce } from './bootstrap/forgotten-force.ts';
import type { OpenedLog } from './bootstrap/open-log.ts';
import type { Startup } from './bootstrap/startup.ts';
import { runningQuorum } from './recover/running-quorum.ts';
import { standingOf } from './testing/fixtures.ts';

const STATES = ['running', 'silent', 'unstarted', 'in another cluster', 'learner'] as const;
/** The causes for which a running voter may be sick. */
const SICK = ['files-lost', 'disk-stalled', 'apply-stalled', 'disk-full', 'no-leader'] as const;

function clusterOf(peers: readonly string[]) {
  const states = ['own', ...peers];
  const members = states.map((state, at) => ({
    id: BigInt(at),
    name: `${at}`,
    peerURLs: [`${at}`],
    clientURLs: state === 'unstarted' ? [] : [`${at}`],
    isLearner: state === 'learner',
  }));
  const inquirer = {
    async members([url]: readonly string[]) {
      const state = states[Number(url)];
      if (state === 'in another cluster') return { clusterId: 2n, members: members.slice(1) };
      return state === 'silent' || state === 'unstarted' ? undefined : { clusterId: 1n, members };
    },
  };
  const count = (...wanted: string[]): number => states.filter((state) => wanted.includes(state)).length;
  return { states, members, inquirer, count };
}

const peerLists = [0, 1, 2, 3, 4].flatMap((length) => sequences(STATES, length));

test('a recovery is refused exactly if the running voters that have their files outnumber the rest', async () => {
  const withSick = [0, 1, 2, 3, 4].flatMap((length) => sequences([...STATES, ...SICK], length));
  for (const { states, members, inquirer, count } of withSick.map(clusterOf)) {
    const found = await runningQuorum(
      inquirer,
      ['0'],
      members.map(({ name }) => name),
      async (url) =>
        standingOf(members, { sickCauses: SICK.filter((cause) => cause === states[Number(url)]) }),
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
  const clock = { setTimer: (_: number, done: () => void) => done() };
  const settings = { forceNewCluster: true, selfHeal: true };
  // Each case writes files, so only one order of the peers is tried.
  const sorted = peerLists.filter((peers) => String(peers) === String(peers.toSorted()));
  for (const { states, members, inquirer, count } of sorted.map(clusterOf)) {
    const startup = { host: { disk, clock, inquirer }, settings, paths } as unknown as Startup;
    const check = (): Promise<void> =>
      checkForceIsNew(startup, { memberId: 0n, clusterId: 1n } as OpenedLog, members);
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
  const { members, inquirer } = clusterOf(['running']);
  for (const [fields, isQuorum] of [
    [{ isAlone: true }, true],
    [{ isAlone: true, sickCauses: ['files-lost'] }, false],
    [{ waitsForHolder: 0n }, false],
  ] as const) {
    const standing = standingOf(members, fields);
    assert.equal((await runningQuorum(inquirer, ['0'], ['1'], async () => standing)).length > 0, isQuorum);
  }
});
