// The invariants after a crash: every acknowledged write exists once and at its revision, nothing appears twice, transactions are
// atomic, revisions never went back, and the hash matches the stored data. A compaction leaves only the newest state of each key.
// The compacted writes are checked through their revisions, each of which must be accounted for.
import assert from 'node:assert/strict';
import { Agent } from 'node:http';
import { systemClock } from '@quorate/base';
import {
  HashKVRequest,
  HashKVResponse,
  KeyValue,
  RangeRequest,
  RangeResponse,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { hashOfRevisions } from '../harness/hash-kv.ts';
import type { Ledger, LedgerWrite } from './ledger.ts';
import { V2_KEYS, v2Request } from './load.ts';

/** One change as a watch replays it, or as a read shows it. */
interface HistoryEvent {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly kv: KeyValue;
}

function eventOf(kv: KeyValue): HistoryEvent {
  return {
    key: Buffer.from(kv.key).toString(),
    value: Buffer.from(kv.value).toString(),
    revision: kv.modRevision,
    kv,
  };
}

/** Replays all events between two revisions by a watch. */
function replay(channel: GrpcChannel, from: number, upTo: number): Promise<HistoryEvent[]> {
  return new Promise((resolve, reject) => {
    const history: HistoryEvent[] = [];
    if (upTo < Math.max(from, 2)) return resolve(history);
    const stream = channel.stream('/etcdserverpb.Watch/Watch');
    stream.onEnd = ({ code, message }) => reject(new Error(`watch ended with ${code} ${message}`));
    stream.onMessage = (bytes) => {
      const { events, canceled, compactRevision } = WatchResponse.decode(bytes);
      if (canceled) reject(new Error(`a watch from ${from} was refused, compacted at ${compactRevision}`));
      for (const { kv } of events) {
        assert.ok(kv !== undefined, 'an event carries its key');
        history.push(eventOf(kv));
      }
      if ((history.at(-1)?.revision ?? 0) >= upTo) {
        stream.onEnd = undefined;
        stream.cancel();
        resolve(history);
      }
    };
    const createRequest = WatchCreateRequest.create({
      key: Uint8Array.of(0),
      rangeEnd: Uint8Array.of(0),
      startRevision: from,
    });
    stream.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
  });
}

/** HashKV of these events, which are all puts. */
function hashOf(stored: readonly HistoryEvent[]): number {
  let [revision, sub] = [0, 0];
  return hashOfRevisions(
    stored.map(({ kv }) => {
      sub = kv.modRevision === revision ? sub + 1 : 0;
      revision = kv.modRevision;
      return { revision, sub, deleted: false, bytes: KeyValue.encode(kv) };
    }),
  );
}

/** The findings of a verification, for the report. */
export interface Verified {
  readonly revision: number;
  readonly events: number;
}

/** Checks a freshly restarted member against what its clients know. @throws AssertionError */
export async function verify(port: number, ledger: Ledger): Promise<Verified> {
  const channel = connectGrpc({ host: '127.0.0.1', port }, { clock: systemClock });
  try {
    const all = RangeRequest.create({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
    const now = RangeResponse.decode(await channel.unary('/etcdserverpb.KV/Range', RangeRequest.encode(all)));
    const revision = now.header?.revision ?? 0;
    assert.ok(
      revision >= ledger.highestRevision,
      `revision went back from ${ledger.highestRevision} to ${revision}`,
    );
    const hashRequest = HashKVRequest.encode(HashKVRequest.create({ revision }));
    const { hash, compactRevision } = HashKVResponse.decode(
      await channel.unary('/etcdserverpb.Maintenance/HashKV', hashRequest),
    );
    const compacted = Math.max(compactRevision, 0);
    const { asked, acknowledged } = ledger.compaction;
    assert.ok(
      compacted >= acknowledged && compacted <= asked,
      `compacted at ${compacted}, asked for ${asked}, acknowledged ${acknowledged}`,
    );

    const current = now.kvs.map(eventOf);
    const left = current.filter((event) => event.revision <= compacted);
    const stored = [
      ...left.sort((a, b) => a.revision - b.revision || (a.key < b.key ? -1 : 1)),
      ...(await replay(channel, compacted + 1, revision)),
    ];
    const places = new Map<string, HistoryEvent[]>();
    for (const event of stored) places.set(event.value, [...(places.get(event.value) ?? []), event]);
    const known = new Set<string>();
    for (const write of ledger.writes) {
      known.add(write.value);
      const found = places.get(write.value) ?? [];
      if (found.length > 0) verifyFound(write, found);
      else
        assert.ok(
          write.revision <= compacted,
          `write ${write.value}, known to be at revision ${write.revision}, is lost`,
        );
    }
    for (const value of places.keys()) assert.ok(known.has(value), `nobody wrote ${value}`);
    verifyRevisions(ledger, revision);

    const last = new Map<string, string>();
    for (const { keys, value } of inOrder(ledger)) for (const key of keys) last.set(key, value);
    assert.deepEqual(
      new Map(current.map(({ key, value }) => [key, value])),
      new Map([...last].sort()),
      'the current state is the end of the history',
    );
    assert.equal(hash, hashOf(stored), 'HashKV is that of what is stored');
    await verifyV2(port, ledger);
    ledger.highestRevision = revision;
    return { revision, events: stored.length };
  } finally {
    channel.close({ force: true });
  }
}

function verifyFound(write: LedgerWrite, found: readonly HistoryEvent[]): void {
  assert.deepEqual(
    found.map(({ key }) => key),
    [...write.keys],
    `write ${write.value} is there once and whole`,
  );
  const revisions = new Set(found.map((event) => event.revision));
  assert.equal(revisions.size, 1, `txn ${write.value} is one revision`);
  if (write.revision > 0)
    assert.ok(revisions.has(write.revision), `${write.value} moved to another revision`);
  write.revision = found[0]?.revision ?? 0;
}

/** Writes that were applied, in order. */
function inOrder(ledger: Ledger): LedgerWrite[] {
  return ledger.writes.filter((write) => write.revision > 0).sort((a, b) => a.revision - b.revision);
}

/**
 * Each revision, even a compacted one, belongs to exactly one write. A write that was applied twice would leave an extra
 * revision.
 */
function verifyRevisions(ledger: Ledger, upTo: number): void {
  let before = 1;
  for (const write of inOrder(ledger)) {
    assert.equal(write.revision, before + 1, `whose revision comes after ${before}`);
    before = write.revision;
  }
  assert.equal(before, upTo, 'the newest revision is that of a write');
}

/** A node as the v2 API shows it. */
interface V2Node {
  readonly key: string;
  readonly value?: string;
  readonly modifiedIndex: number;
  readonly nodes?: readonly V2Node[];
}

function* leavesOf(node: V2Node): Generator<V2Node> {
  if (node.value !== undefined) yield node;
  for (const child of node.nodes ?? []) yield* leavesOf(child);
}

/** All keys of the load, read at once. */
async function readV2(port: number): Promise<Map<string, V2Node>> {
  const agent = new Agent({ keepAlive: true });
  try {
    const { status, body } = await v2Request(port, 'GET', `${V2_KEYS}?recursive=true`, '', agent);
    if (status === 404) return new Map();
    assert.equal(status, 200, `the v2 keys cannot be read: ${body}`);
    const { node } = JSON.parse(body) as { node: V2Node };
    return new Map([...leavesOf(node)].map((leaf) => [`/v2/keys${leaf.key}`, leaf]));
  } finally {
    agent.destroy();
  }
}

async function verifyV2(port: number, ledger: Ledger): Promise<void> {
  const nodes = await readV2(port);
  for (const key of nodes.keys()) assert.ok(ledger.v2Unanswered.has(key), `nobody wrote ${key}`);
  for (const [key, unanswered] of ledger.v2Unanswered) {
    const acknowledged = ledger.v2Acknowledged.get(key);
    const node = nodes.get(key);
    if (node === undefined) {
      assert.equal(acknowledged, undefined, `acknowledged v2 write of ${key} is lost`);
      continue;
    }
    const value = node.value ?? '';
    if (value === acknowledged?.value) {
      assert.equal(node.modifiedIndex, acknowledged.index, `v2 index of ${key}`);
    } else {
      assert.ok(unanswered.has(value), `${key} holds ${value}, which nobody just wrote`);
      assert.ok(node.modifiedIndex > (acknowledged?.index ?? 0), `v2 index of ${key} went back`);
      ledger.v2Acknowledged.set(key, { value, index: node.modifiedIndex });
    }
    ledger.v2Unanswered.set(key, new Set());
  }
}
