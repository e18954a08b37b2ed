// A process without a member, for tests of the lifecycle: its files, a fake clock, and peers whose responses the test sets.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type Disk, type DiskCallback, seededRandom } from '@quorate/base';
import { testDirectory, threadlessDisk, threadlessFile } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { type Entry, WalMetadata } from '@quorate/proto';
import { type ClusterMember, type History, lineageOf, Wal } from '@quorate/storage';
import { loadCommand } from '../../config/load.ts';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import { dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import { migrateRecord, readRecord, updateRecord } from '../../datadir/record.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';
import { type Logger, silentLogger } from '../../logging/logger.ts';
import { TestClock } from '../../member/testing/test-clock.ts';
import { askAll, checkStart, type StartParts } from '../check-start.ts';
import { runningMajority } from '../decision/running-majority.ts';
import type { Responses } from '../decision/stored-data.ts';
import type { InstanceParts } from '../instance/shared.ts';
import { LifecycleState } from '../state.ts';

export const peerUrlsOf = (id: number | bigint): string[] => [`http://127.0.0.${id}:2380`];

/** A voter that has started. */
export function memberOf(id: number, fields: Partial<ClusterMember> = {}): ClusterMember {
  return {
    id: BigInt(id),
    name: `m${id}`,
    peerURLs: peerUrlsOf(id),
    clientURLs: ['client'],
    isLearner: false,
    ...fields,
  };
}

/** A history that was founded, or else recovered from `predecessor`. */
export function historyOf(digit: number, predecessor?: History): History & { readonly id: string } {
  const id = String(digit).repeat(16);
  return {
    kind: predecessor ? 'recovered' : 'founded',
    origin: id,
    id,
    ancestors: lineageOf(predecessor),
    beganMs: digit,
  };
}

/** A member of cluster 9, which has a quorum. */
export function standingOf(
  members: readonly ClusterMember[],
  fields: Partial<MemberStanding> = {},
): MemberStanding {
  return {
    kind: 'member',
    clusterId: 9n,
    members,
    history: undefined,
    hasQuorum: true,
    isPristine: false,
    foundedWith: [],
    acceptsChanges: true,
    ...fields,
  };
}

/** Real files without syncs or threads, which would race with a fake clock. */
export function promptDisk(): Disk {
  const promptly = (done: DiskCallback, work = (): void => {}): void => {
    work();
    queueMicrotask(() => done(undefined));
  };
  const overrides: Partial<Disk> = {
    open(path, mode) {
      const file = nodeDisk.open(path, mode);
      file.dataSync = () => {};
      file.dataSyncAsync = (done) => promptly(done);
      file.writeAsync = (from, start, length, position, done) =>
        promptly(done, () => file.write(from, start, length, position));
      return Object.assign(file, threadlessFile(queueMicrotask));
    },
    syncDirectory() {},
    syncDirectoryAsync: (_path, done) => promptly(done),
    removeAsync: (path, done) => promptly(done, () => nodeDisk.remove(path)),
  };
  return Object.assign(Object.create(nodeDisk), overrides, threadlessDisk(queueMicrotask));
}

/** What has become of a promise so far. */
export function outcomeOf<T>(promise: Promise<T>): { value?: T; error?: Error; isSettled: boolean } {
  const outcome = { isSettled: false };
  promise.then(
    (value) => Object.assign(outcome, { value, isSettled: true }),
    (error: Error) => Object.assign(outcome, { error, isSettled: true }),
  );
  return outcome;
}

/** The process at the URL of member 1. Its settings name the members 1 to 3, and nobody responds yet. */
export function testProcess(t: TestContext, { hasSeparateWal = false } = {}) {
  const root = testDirectory(t);
  const paths = dataPaths(join(root, 'data'), hasSeparateWal ? join(root, 'wal') : undefined);
  const [disk, clock] = [promptDisk(), new TestClock()];
  makeDataDirs(disk, paths);
  migrateRecord(disk, paths);
  const log: string[] = [];
  const record = (message: string, fields = {}): void =>
    void log.push([message, ...Object.values(fields)].join(' '));
  const logger: Logger = { debug() {}, info: record, warn: record, error: record, named: () => logger };
  const standings = new Map<number, Standing>();
  const asked: number[] = [];
  return {
    name: 'm1',
    peerURLs: peerUrlsOf(1),
    listed: [1, 2, 3].flatMap(peerUrlsOf),
    paths,
    disk,
    clock,
    random: seededRandom(1),
    logger,
    state: new LifecycleState(silentLogger),
    standings,
    asked,
    async ask(urls: readonly string[]): Promise<Standing> {
      const id = Number(/(\d+):2380/.exec(String(urls))?.[1]);
      asked.push(id);
      return standings.get(id) ?? { kind: 'silent', reason: 'refused' };
    },
    logged: (pattern: RegExp): number => log.filter((line) => pattern.test(line)).length,
    record: (): MemberRecord => readRecord(disk, paths),
    setRecord: (changes: MemberRecord): void => updateRecord(disk, paths, changes),
    setHistory: (history: History): void =>
      updateRecord(disk, paths, { history: { memberId: 1n, clusterId: 9n, history, originIndex: 0 } }),
    /** Writes the WAL of a member of cluster 9. */
    writeWal(nodeID = 1n, entries: Entry[] = []): void {
      const wal = Wal.create(
        disk,
        paths.walDir,
        WalMetadata.encode(WalMetadata.create({ nodeID, clusterID: 9n })),
        { clock, segmentBytes: 2 ** 15 },
      );
      if (entries.length > 0) wal.save({ term: 2, vote: 2n, commit: entries.length }, entries);
      wal.sync();
      wal.close();
    },
    /** Lets pending work finish, and then the time pass. */
    async pass(ms = 0): Promise<void> {
      await clock.turns(1);
      await clock.advance(ms);
    },
  };
}

/** Decides whether member 1 of cluster 9 may start on data that lists these members. */
export function checkOpened(
  own: Omit<StartParts, 'signal' | 'announce'> & Partial<StartParts>,
  members: readonly ClusterMember[],
  flags: object = {},
): Promise<void> {
  const config = { name: 'm1', initialAdvertisePeerUrls: peerUrlsOf(1), initialCluster: '', ...flags };
  const parts = { signal: new AbortController().signal, announce: () => 'own', ...own };
  return checkStart(parts, config as never, { memberId: 1n, clusterId: 9n, members });
}

/** Responds to the questions of `runningMajority` until it has its result. */
export async function findMajority(
  standingAt: (url: string) => Standing,
  ownURLs: readonly string[],
  candidates: readonly string[],
): Promise<string[]> {
  for (let responses: Responses = new Map(); ;) {
    const found = runningMajority(responses, ownURLs, candidates);
    if (Array.isArray(found)) return found;
    responses = await askAll(async ([url = '']) => standingAt(url), found.urls, responses);
  }
}

export function configOf(...args: string[]): InstanceParts['config'] {
  const command = loadCommand(args, {});
  assert.ok(command.kind === 'serve');
  return command.config;
}
