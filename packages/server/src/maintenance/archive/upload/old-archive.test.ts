// The work of a member whose own span is old, counted in listed names.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../../contracts/logger.ts';
import { TestClock } from '../../../member/testing/test-clock.ts';
import { HeadFile } from '../format/heads.ts';
import { baseObjectName, baseStem, logName, spanFolder } from '../format/names.ts';
import { PagedStore } from '../testing/paged-store.ts';
import { Inspection } from './inspection.ts';
import { Upkeep } from './upkeep.ts';
import type { UploadContext } from './upload-context.ts';

const FOLDER = spanFolder(1, 0, 7n, 'a');
const DAY_MS = 86_400_000;
const [LOGS_PER_DAY, LOGS_PER_BASE, ENTRIES_PER_LOG] = [96, 16, 100];

async function setUp(days: number, retentionDays: number, idleDays = 0) {
  const clock = new TestClock();
  const count = days * LOGS_PER_DAY;
  const mark = (at: number) => ({
    index: at * ENTRIES_PER_LOG,
    revision: 1,
    wallMs:
      clock.wallMs() - ((count - at) * DAY_MS) / LOGS_PER_DAY - (at < count / 2 ? idleDays * DAY_MS : 0),
  });
  const names = Array.from({ length: count }, (_, at) => [
    ...(at % LOGS_PER_BASE === 0 ? [baseObjectName(baseStem(FOLDER, mark(at), 1n, 0), 'manifest', 0)] : []),
    logName(FOLDER, mark(at).index + 1, mark(at + 1), 1),
  ]).flat();
  const store = new PagedStore(names, 6);
  await new HeadFile(store, FOLDER).write({
    point: { ...mark(count), term: 1, fingerprint: 0 },
    uploader: 1n,
  });
  const events: string[] = [];
  const openState = () => new Promise(() => events.push('base'));
  const logger = { ...silentLogger, error: (line: string) => events.push(line) };
  const member = { memberId: 1n, clusterId: 7n, openState };
  const context = {
    clock,
    store,
    logger,
    member,
    counters: {},
    retentionMs: retentionDays * DAY_MS,
  } as unknown as UploadContext;
  return {
    store,
    names,
    events,
    upkeep: new Upkeep(context, () => {}),
    inspection: new Inspection(context, ({ lacks }) => events.push(`lacks ${lacks}`)),
    async listedBy(task: Upkeep | Inspection): Promise<number> {
      store.listedCount = 0;
      task.request();
      task.startIfDue(FOLDER, mark(count).index);
      await clock.turns(1);
      return store.listedCount;
    },
  };
}

test('a new leader lists no old log objects, and its later checks no old bases either', async () => {
  const workAt = async (days: number): Promise<unknown> => {
    const { upkeep, inspection, listedBy, events } = await setUp(days, days);
    const bases = (days * LOGS_PER_DAY) / LOGS_PER_BASE;
    const listed = [
      (await listedBy(upkeep)) - bases,
      (await listedBy(inspection)) - bases,
      await listedBy(inspection),
    ];
    assert.deepEqual(events, []);
    return listed;
  };
  assert.deepEqual(await workAt(20), await workAt(2));
});

test('a check that has lost its newest base accepts the one before, and reports a hole after that', async () => {
  const { store, names, inspection, listedBy, events } = await setUp(4, 4);
  await listedBy(inspection);
  store.objects.delete(names.at(-LOGS_PER_BASE - 1)!);
  store.objects.delete(names[200]!);
  await listedBy(inspection);
  assert.equal(events.length, 0);
  store.objects.delete(names.at(-LOGS_PER_BASE - 2)!);
  await listedBy(inspection);
  assert.equal(events.at(-1), 'lacks base');
});

test('old objects that a pause in the writes has kept are listed once', async () => {
  const { store, names, upkeep, listedBy } = await setUp(4, 5, 30);
  assert.ok((await listedBy(upkeep)) > names.length);
  assert.ok((await listedBy(upkeep)) < names.length / 4);
  assert.ok(names.every((name) => store.objects.has(name)));
});

test('a retention that is cut to a day leaves that day', async () => {
  const { store, names, upkeep, listedBy } = await setUp(10, 1);
  await listedBy(upkeep);
  assert.deepEqual([...store.objects.keys()].slice(0, -1), names.slice(-names.length / 10));
});

test('a base does not wait for a long deletion', async () => {
  const { store, names, upkeep, listedBy, events } = await setUp(3, 1);
  store.before = (operation) => operation === 'delete' && new Promise(() => events.push('delete'));
  await listedBy(upkeep);
  await listedBy(upkeep);
  store.objects.delete(names.at(-1)!);
  await listedBy(upkeep);
  assert.deepEqual(events, ['delete', 'base']);
});
