// When the uploader's slow work runs, and when it takes a base.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes, seededRandom } from '@quorate/base';
import { silentLogger } from '../../../contracts/logger.ts';
import { TestClock } from '../../../member/testing/test-clock.ts';
import { readCatalog, uploadedBases } from '../catalog.ts';
import { unseal } from '../format/envelope.ts';
import { HeadFile, headName } from '../format/heads.ts';
import { baseObjectName, baseStem, ENCRYPTED, logName, spanFolder } from '../format/names.ts';
import {
  CLOCK_TOLERANCE_MS,
  MAX_AGE_GROUPS,
  MAX_UPKEEP_INTERVAL_MS,
  MIN_INSPECTION_INTERVAL_MS,
  MIN_LOG_BYTES_PER_BASE,
  RETRY_MS,
} from '../limits.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { Inspection } from './inspection.ts';
import { objectWriter } from './object-writer.ts';
import { PendingAges } from './pending-ages.ts';
import { Upkeep } from './upkeep.ts';
import type { UploadContext } from './upload-context.ts';

const FOLDER = spanFolder(1, 0, 7n, 'a');
const RETENTION_MS = 400_000;

/** A span whose objects are only names. */
function setUp(retentionMs = RETENTION_MS) {
  const clock = new TestClock();
  const world = {
    lists: 0,
    repairs: 0,
    closed: 0,
    errors: 0,
    isDown: false,
    isSuspect: false,
    revision: 9,
    file: 'store',
    duringRead: (): unknown => undefined,
  };
  const store = new MemoryStore(new Map([[headName(FOLDER), emptyBytes]]), (operation) => {
    if (operation === 'list') world.lists++;
    if (world.isDown) throw new Error('down');
  });
  const mark = (index: number, ageMs = 0) => ({
    index,
    revision: world.revision,
    wallMs: clock.wallMs() - ageMs,
  });
  const counters = { lagMs: 0, isUploading: true, failures: 0, uploadedBytes: 0 };
  const openState = async (pinning: () => void) => {
    pinning();
    const pieces = [...world.file];
    const read = async () => {
      world.duringRead();
      return Buffer.from(pieces.shift() ?? '');
    };
    return { v2: emptyBytes, store: { sizeBytes: 5, read, close: () => world.closed++ } };
  };
  const context = {
    clock,
    store,
    counters,
    retentionMs,
    recipients: '',
    random: seededRandom(1),
    logger: { ...silentLogger, error: () => world.errors++ },
    write: objectWriter(store, undefined, counters),
    buffer: { pointAt: () => mark(9) },
    member: { memberId: 1n, isSuspect: () => world.isSuspect, openState },
  } as unknown as UploadContext;
  const upkeep = new Upkeep(context, () => world.repairs++);
  return Object.assign(world, {
    context,
    upkeep,
    objects: store.objects,
    mark,
    addBase(index: number, ageMs: number, suffix = ''): void {
      for (const kind of ['part', 'manifest'] as const)
        store.objects.set(
          baseObjectName(baseStem(FOLDER, mark(index, ageMs), 2n, 0), kind, 1) + suffix,
          emptyBytes,
        );
    },
    addLog: (first: number, last: number, bytes = 1) =>
      store.objects.set(logName(FOLDER, first, mark(last), bytes), emptyBytes),
    bases: async () => String(uploadedBases((await readCatalog(store)).spans[0]!).map(({ index }) => index)),
    /** @returns how often the archive was listed after each of these times */
    async listsAfter(task: Upkeep | Inspection, ...times: number[]): Promise<string> {
      let counts = '';
      for (const ms of times) {
        clock.skip(ms);
        world.lists = 0;
        task.startIfDue(FOLDER, 9);
        task.startIfDue(FOLDER, 9);
        await clock.turns(1);
        counts += world.lists;
      }
      return counts;
    },
  });
}

test('a base is taken when the log after the last one is old, large or broken, and not in an idle cluster', async () => {
  const cases: [
    base: number,
    ageMs: number,
    logTo: number,
    bytes: number,
    bases: string,
    repairs: number,
    suffix?: string,
  ][] = [
    [5, RETENTION_MS / 4 - 1, 9, MIN_LOG_BYTES_PER_BASE - 1, '5', 0],
    [5, RETENTION_MS / 4, 9, 1, '5,9', 0],
    [5, 0, 9, MIN_LOG_BYTES_PER_BASE, '5,9', 0],
    [5, -CLOCK_TOLERANCE_MS, 9, 1, '5', 0],
    [5, -CLOCK_TOLERANCE_MS - 1, 9, 1, '5,9', 0],
    [9, RETENTION_MS, 9, 1, '9', 0],
    [5, 0, 8, 1, '5,9', 1],
    [5, 0, 9, 1, '5,9', 1, ENCRYPTED],
  ];
  for (const [base, ageMs, logTo, bytes, bases, repairs, suffix] of cases) {
    const world = setUp();
    world.addBase(base, ageMs, suffix);
    world.addLog(6, logTo, bytes);
    world.duringRead = () => assert.equal(world.upkeep.unrestorableSinceMs !== undefined, repairs > 0);
    world.upkeep.request();
    await world.listsAfter(world.upkeep, 0);
    assert.deepEqual(
      [await world.bases(), world.repairs, world.upkeep.unrestorableSinceMs],
      [bases, repairs, undefined],
    );
  }
});

test('a base gets its manifest only if all of it is there, and sound', async () => {
  const faults: ((world: ReturnType<typeof setUp>) => object)[] = [
    () => ({}),
    () => ({ revision: 0 }),
    () => ({ file: 'stor' }),
    (world) => ({ duringRead: () => Object.assign(world, { isSuspect: true }) }),
    (world) => ({ duringRead: () => world.addBase(10, RETENTION_MS / 2) }),
    (world) => ({ duringRead: () => world.upkeep.stop() }),
  ];
  for (const [at, fault] of faults.entries()) {
    const world = setUp();
    Object.assign(world, fault(world)).upkeep.request();
    await world.listsAfter(world.upkeep, 0);
    const isStopped = fault === faults.at(-1);
    assert.deepEqual(
      [(await world.bases()) === '9', world.context.counters.failures, world.closed],
      [at === 0, Number(at > 0 && !isStopped), isStopped ? 2 : 1],
    );
    if (at === 0) assert.equal(String(unseal(...[...world.objects][1]!)), 'store');
  }
});

test('the upkeep runs after enough uploads or time, and backs off while it fails', async () => {
  const world = setUp(0);
  const { upkeep, listsAfter } = world;
  world.addBase(9, 0);
  assert.equal(await listsAfter(upkeep, MAX_UPKEEP_INTERVAL_MS), '0');
  for (const bytes of [1, MIN_LOG_BYTES_PER_BASE]) {
    upkeep.logUploaded(bytes);
    assert.equal(await listsAfter(upkeep, 0, 0), '10');
  }
  upkeep.logUploaded(1);
  assert.equal(await listsAfter(upkeep, MAX_UPKEEP_INTERVAL_MS - 1, 1), '01');
  for (let outage = 0; outage < 2; outage++) {
    world.isDown = true;
    upkeep.request();
    assert.equal(await listsAfter(upkeep, 0, RETRY_MS - 1, 1, RETRY_MS), '1010');
    world.isDown = false;
    assert.equal(await listsAfter(upkeep, RETRY_MS, 0), '10');
  }
  upkeep.stop();
  upkeep.request();
  assert.equal(await listsAfter(upkeep, 0), '0');
});

test('an inspection is repeated sooner while it fails, logs a failure once, and leaves a repair in progress alone', async () => {
  const world = setUp();
  const { context, listsAfter } = world;
  const defects: boolean[] = [];
  const inspection = new Inspection(context, ({ isUnattended }) => defects.push(isUnattended));
  await new HeadFile(context.store, FOLDER).write({
    point: { ...world.mark(9), term: 1, fingerprint: 0 },
    uploader: 1n,
  });
  world.addBase(5, 0);
  world.addLog(6, 9);
  assert.deepEqual(
    [await listsAfter(inspection, 0, MIN_INSPECTION_INTERVAL_MS - 1, 1, 9), inspection.restorePointAgeMs(5)],
    ['1010', 5],
  );
  world.isDown = true;
  inspection.request();
  assert.equal(await listsAfter(inspection, 0, ...Array(4).fill(RETRY_MS)), '11010');
  assert.deepEqual(
    [context.counters.failures, world.errors, inspection.restorePointAgeMs(5)],
    [3, 1, 9 + 4 * RETRY_MS],
  );
  world.isDown = false;
  world.objects.delete([...world.objects.keys()].at(-1)!);
  for (const index of [6, 7]) {
    world.addLog(index, index);
    await listsAfter(inspection, ...Array(3).fill(MIN_INSPECTION_INTERVAL_MS));
  }
  world.isDown = true;
  inspection.stop();
  await listsAfter(inspection, MIN_INSPECTION_INTERVAL_MS);
  assert.deepEqual([defects, context.counters.failures], [[false, false, true, false, false, true], 4]);
});

test('the age of the oldest waiting entry is kept in a bounded number of groups', () => {
  const ages = new PendingAges();
  for (let index = 1; index <= MAX_AGE_GROUPS + 2; index++) ages.applied(index, index);
  const oldestAfter = (index: number) => {
    ages.archived(index);
    ages.applied(index, 0);
    return ages.oldestSinceMs;
  };
  assert.deepEqual([1, MAX_AGE_GROUPS + 1, MAX_AGE_GROUPS + 5].map(oldestAfter), [
    2,
    MAX_AGE_GROUPS,
    undefined,
  ]);
});
