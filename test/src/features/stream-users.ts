// One client for each kind of stream, and for locks and elections. Each checks what arrives, and throws if it is wrong.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { GrpcCode, prefixRangeEnd, utf8Bytes, utf8Text } from '@quorate/base';
import {
  type KeyValue,
  ServingStatus,
  SortOrder,
  SortTarget,
  services,
  WatchCreateRequest,
} from '@quorate/proto';
import type { Draw } from '@quorate/simulator';
import { GrpcError } from '@quorate/wire';
import { sleep } from '../harness/cluster.ts';
import type { FrontEnd } from './front-end.ts';

const { Election, Health, KV, Lease, Lock, Maintenance, Watch } = services;

/** Written all the time, so its versions number the events of a watch. */
export const PULSE_KEY: Uint8Array = utf8Bytes('pulse');
/** The keys of locks and elections, which end with their leases. */
export const QUEUE_PREFIX = 'queue/';
/** Longer than a fault, so that calls wait through it. */
export const TIMEOUT_MS = 20_000;
const ELECTION = utf8Bytes(`${QUEUE_PREFIX}election`);
const LOCK = utf8Bytes(`${QUEUE_PREFIX}lock`);
const QUEUE_TTL_SECONDS = 10;
/** Equal watchers on one stream get their events in a packed write. */
const WATCHERS = 3;
const RENEWAL_INTERVAL_MS = 500;

export interface Session {
  readonly front: FrontEnd;
  /** The proxy merges renewals, and responds in any order. */
  readonly isProxied: boolean;
  readonly draw: Draw;
  /** Something correct has arrived. */
  progressed(): void;
  /** The stream says that the store had this record. */
  saw(kv: KeyValue): void;
}

/** Runs until its stream or its turn ends. Open streams have no timeout, which would hide one that is stuck. */
export type StreamUser = (session: Session) => Promise<void>;

export const watch: StreamUser = async ({ front, progressed, saw }) => {
  const [first] = (await front.call(KV.Range, { key: PULSE_KEY }, TIMEOUT_MS)).kvs;
  if (first === undefined) return;
  const createRequest = WatchCreateRequest.create({ key: PULSE_KEY, startRevision: first.modRevision + 1 });
  const versions = new Map<unknown, number>();
  let seenByAll = first.version;
  const call = await front.open(Watch.Watch, { createRequest }, (response) => {
    const { watchId, created, canceled, cancelReason, events } = response;
    if (canceled) throw new GrpcError(GrpcCode.Canceled, cancelReason || 'compacted');
    assert.equal(
      versions.has(watchId),
      !created,
      `watcher ${watchId} must be created once, before its events`,
    );
    if (created) versions.set(watchId, first.version);
    if (created && versions.size < WATCHERS) call.send({ createRequest });
    for (const { kv } of events) {
      const last = versions.get(watchId) as number;
      assert.ok(kv?.version === last + 1, `watcher ${watchId} got version ${kv?.version} after ${last}`);
      versions.set(watchId, kv.version);
      if (versions.size < WATCHERS || Math.min(...versions.values()) === seenByAll) continue;
      seenByAll++;
      saw(kv);
      progressed();
    }
  });
  await call.ended;
};

/** Every second renewal names a new lease that does not exist, which makes the order of the responses visible. */
export const keepAlive: StreamUser = async ({ front, isProxied, progressed }) => {
  const lease = await front.call(Lease.LeaseGrant, { TTL: 600 }, TIMEOUT_MS);
  const unanswered = [lease.ID];
  const call = await front.open(Lease.LeaseKeepAlive, { ID: lease.ID }, ({ ID, TTL }) => {
    const at = unanswered.indexOf(ID);
    assert.ok(isProxied ? at >= 0 : at === 0, `lease ${ID} was renewed in place of ${unanswered[0]}`);
    assert.equal(TTL, ID === lease.ID ? lease.TTL : 0, `lease ${ID} has a TTL of ${TTL}`);
    unanswered.splice(at, 1);
    if (at === 0) progressed();
  });
  let sent = 0n;
  const timer = setInterval(() => {
    const ID = ++sent % 2n === 0n ? lease.ID : 2n ** 40n + sent;
    unanswered.push(ID);
    call.send({ ID });
  }, RENEWAL_INTERVAL_MS);
  await call.ended.finally(() => clearInterval(timer));
};

export const observe: StreamUser = async ({ front, progressed, saw }) => {
  let last = { createRevision: 0, modRevision: 0 };
  const call = await front.open(Election.Observe, { name: ELECTION }, ({ kv }) => {
    assert.ok(kv !== undefined, 'a response names no leader');
    const order = kv.createRevision - last.createRevision || kv.modRevision - last.modRevision;
    assert.ok(order > 0, `the leader's revision ${kv.modRevision} came after ${last.modRevision}`);
    last = kv;
    saw(kv);
    progressed();
  });
  await call.ended;
};

/** The stream sends only changes, so it counts as progressing while its last status is SERVING. */
export const health: StreamUser = async ({ front, progressed }) => {
  let last: ServingStatus | undefined;
  const call = await front.open(Health.Watch, {}, ({ status }) => {
    assert.ok(status === ServingStatus.SERVING || status === ServingStatus.NOT_SERVING, `status ${status}`);
    last = status;
  });
  const timer = setInterval(() => last === ServingStatus.SERVING && progressed(), RENEWAL_INTERVAL_MS);
  await call.ended.finally(() => clearInterval(timer));
};

export const rangeStream: StreamUser = async ({ front, progressed, saw }) => {
  const request = { key: utf8Bytes('e'), rangeEnd: utf8Bytes('t'), limit: 100 };
  const chunks = await front.collect(KV.RangeStream, request, TIMEOUT_MS);
  const kvs = chunks.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []);
  const keys = kvs.map(({ key }) => utf8Text(key));
  assert.deepEqual(keys, [...new Set(keys)].sort());
  assert.equal(keys.length, Math.min(chunks.at(-1)?.rangeResponse?.count ?? -1, request.limit));
  kvs.forEach(saw);
  progressed();
};

export const snapshot: StreamUser = async ({ front, progressed }) => {
  const chunks = await front.collect(Maintenance.Snapshot, {}, TIMEOUT_MS);
  const sum = chunks.pop()?.blob ?? assert.fail('the snapshot is empty');
  const hash = createHash('sha256');
  for (const { blob } of chunks) hash.update(blob);
  assert.ok(hash.digest().equals(sum), 'the snapshot does not match its checksum');
  progressed();
};

export const lock: StreamUser = (session) =>
  withLease(session, async (lease) => {
    const { key } = await session.front.call(Lock.Lock, { name: LOCK, lease }, TIMEOUT_MS);
    await holdTurn(session, LOCK, key);
    await session.front.call(Lock.Unlock, { key }, TIMEOUT_MS);
  });

export const campaign: StreamUser = (session) =>
  withLease(session, async (lease) => {
    const { front } = session;
    const { leader } = await front.call(Election.Campaign, { name: ELECTION, lease }, TIMEOUT_MS);
    assert.ok(leader !== undefined, 'a campaign ended without a leader');
    await holdTurn(session, ELECTION, leader.key);
    await front.call(Election.Proclaim, { leader, value: utf8Bytes(`leader ${lease}`) }, TIMEOUT_MS);
    await front.call(Election.Resign, { leader }, TIMEOUT_MS);
  });

async function withLease({ front }: Session, use: (lease: bigint) => Promise<void>): Promise<void> {
  const { ID } = await front.call(Lease.LeaseGrant, { TTL: QUEUE_TTL_SECONDS }, TIMEOUT_MS);
  // A lease that cannot be revoked expires.
  await use(ID).finally(() => front.call(Lease.LeaseRevoke, { ID }, TIMEOUT_MS).catch(() => {}));
}

/** Unless its lease has expired, the holder's key is the oldest of the queue. */
async function holdTurn(
  { front, draw, progressed }: Session,
  name: Uint8Array,
  key: Uint8Array,
): Promise<void> {
  const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND };
  const { kvs } = await front.call(
    KV.Range,
    { key: name, rangeEnd: prefixRangeEnd(name), ...order },
    TIMEOUT_MS,
  );
  const place = kvs.findIndex((kv) => utf8Text(kv.key) === utf8Text(key));
  assert.ok(place <= 0, `${utf8Text(key)} got its turn while ${place} others were ahead`);
  if (place === 0) progressed();
  await sleep(draw.between(0, 200));
}
