// A restore from an archive in which one object, or its name, is the input.
import assert from 'node:assert/strict';
import {
  ArchiveError,
  ArchiveReader,
  describeMark,
  MemoryStore,
  Playback,
  planRestore,
  restorableRanges,
  type Target,
} from '@quorate/server/internal';
import { seal } from '../../../../packages/server/dist/maintenance/archive/format/envelope.js';
import { headName } from '../../../../packages/server/dist/maintenance/archive/format/heads.js';
import * as names from '../../../../packages/server/dist/maintenance/archive/format/names.js';
import * as records from '../../../../packages/server/dist/maintenance/archive/format/records.js';
import { type FuzzTarget, text } from '../target.ts';

const WALL_MS = Date.UTC(2026, 0, 1);
const FOLDER = names.spanFolder(1, 2, 3n, '0');
const BASE = { index: 5, term: 1, revision: 5, wallMs: WALL_MS, fingerprint: 7 };
const STEM = names.baseStem(FOLDER, BASE, 1n, 1);
const LOG = Buffer.concat(
  [6, 7].map((index) => {
    const record = Buffer.alloc(records.RECORD_HEADER_BYTES + 1);
    records.writeRecord(record, 0, { index, term: 1, type: 0, data: text('x') }, index, WALL_MS + index);
    return record;
  }),
);
const END = records.splitRun({ after: BASE, bytes: LOG }, 7).after;
const SETTINGS = { maxLearners: 1, heartbeatIntervalMs: 100, electionTimeoutMs: 1000 };

const OBJECTS: readonly (readonly [name: string, body: Buffer])[] = [
  [headName(FOLDER), text(JSON.stringify({ point: END, uploader: '1', object: 'log' }))],
  [
    names.baseObjectName(STEM, 'manifest', 2),
    text(JSON.stringify({ point: BASE, v2Bytes: 2, storeBytes: 5, settings: SETTINGS })),
  ],
  [names.baseObjectName(STEM, 'part', 1), text('{}')],
  [names.baseObjectName(STEM, 'part', 2), text('store')],
  [names.logName(FOLDER, 6, END, LOG.length), Buffer.concat(records.encodeLogBody(BASE.fingerprint, [LOG]))],
];

/** @returns the revision that was restored, or undefined after an ArchiveError */
async function restore(objects: Map<string, Uint8Array>, target: Target): Promise<number | undefined> {
  try {
    const time = target.kind === 'time' ? { wallMs: target.wallMs, nowMs: WALL_MS + 1000 } : undefined;
    const reader = await ArchiveReader.open(new MemoryStore(objects), undefined, { logs: 'all', time });
    for (const { first, last } of reader.spans.flatMap(restorableRanges))
      assert.doesNotMatch(describeMark(first) + describeMark(last), /NaN|Infinity|undefined/);
    const plan = planRestore(reader.spans, target, WALL_MS + 1000);
    const playback = await Playback.open(reader, plan, {
      onBadBase: () => {},
      load: async ({ store, manifest }) => {
        for await (const _part of store);
        assert.ok(Number.isFinite(manifest.settings.electionTimeoutMs));
        const state = { revision: BASE.revision, apply: () => void state.revision++, drain: async () => {} };
        return state;
      },
    });
    await playback.advance(plan);
    describeMark(playback.mark);
    return playback.state.revision;
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return undefined;
  }
}

/** The first byte selects the object. Returns the rest, the object, and the archive without it. */
function without(input: Buffer): [Buffer, string, Buffer, Map<string, Uint8Array>] {
  const [name, body] = OBJECTS[(input[0] ?? 0) % OBJECTS.length] as (typeof OBJECTS)[number];
  const others = OBJECTS.filter(([other]) => other !== name);
  return [input.subarray(1), name, body, new Map(others.map(([one, bytes]) => [one, seal(one, [bytes])]))];
}

/** Tries the input as it is, and with a valid checksum, so that the input reaches the parser of the body. */
async function readObject(input: Buffer): Promise<void> {
  const [bytes, name, body, objects] = without(input);
  for (const object of [bytes, seal(name, [bytes])]) {
    const revision = await restore(objects.set(name, object), { kind: 'newest' });
    if (object.equals(seal(name, [body]))) assert.equal(revision, END.revision);
    else assert.ok(revision === undefined || revision === END.revision, 'never an older state');
  }
}

async function readName(input: Buffer): Promise<void> {
  const [bytes, , body, objects] = without(input);
  objects.set(bytes.toString(), seal(bytes.toString(), [body]));
  await restore(objects, { kind: 'newest' });
  await restore(objects, { kind: 'revision', revision: 6 });
  await restore(objects, { kind: 'time', wallMs: WALL_MS + 6 });
}

const selecting = (at: number, bytes: Buffer): Buffer => Buffer.concat([Buffer.of(at), bytes]);

export const targets: readonly FuzzTarget[] = [
  {
    name: 'archive-object',
    run: readObject,
    maxBytes: 1024,
    memoryBytes: 4 << 20,
    seeds: () =>
      OBJECTS.flatMap(([name, body], at) => [selecting(at, body), selecting(at, seal(name, [body]))]),
    words: ['null', '{}', '[]', '""', '-1', '1e99', '0.5', '"point":', '"object":', '"bcryptCost":'],
  },
  {
    name: 'archive-name',
    run: readName,
    maxBytes: 256,
    memoryBytes: 4 << 20,
    seeds: () => OBJECTS.map(([name], at) => selecting(at, text(name))),
    words: ['.age', '9', '99999999', '0', '/', '-', 'heads/', 'part', 'manifest'],
  },
];
