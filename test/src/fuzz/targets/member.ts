// A live follower on a simulated disk and clock, and a peer that acts as the leader and sends it anything: entries that are
// committed at once, membership changes, snapshots without a store. The member may exit with a clear error, because it must not
// skip a log that it cannot apply, but it must never crash on a bug of its own.
import assert from 'node:assert/strict';
import { AssertionError, type FatalError, type Random } from '@quorate/base';
import {
  ConfChange,
  ConfChangeType,
  DecodeError,
  EntryType,
  type FieldInfo,
  InternalRaftRequest,
  type MessageValue,
  type MessageType as ProtoType,
  RaftMessage,
  V2Request,
} from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { foundCluster } from '@quorate/storage';
import type { PeerReceiver, PeerTransport } from '../../../../packages/server/dist/contracts/transport.js';
import type { Member } from '../../../../packages/server/dist/member/member.js';
import { TestPlace } from '../../../../packages/server/dist/member/testing/fixtures.js';
import { TestClock } from '../../../../packages/server/dist/member/testing/test-clock.js';
import { encodeMember } from '../../../../packages/server/dist/state/membership/cluster-member.js';
import { parseInitialCluster } from '../../../../packages/server/dist/state/membership/urls.js';
import { MemoryDisk } from '../memory-disk.ts';
import { accepts, type FuzzTarget } from '../target.ts';
import { randomMessage } from './proto.ts';
import { hostileMessage } from './raft.ts';

const INITIAL = ['default', 'b', 'c'].map((name, at) => `${name}=http://localhost:${2380 + at}`).join();
const { local, members } = foundCluster(parseInitialCluster(INITIAL), 'etcd-cluster', 'default');
const peers = members.filter(({ id }) => id !== local.id);
const LEADER = peers[0]?.id ?? 0n;
/** Founding entries, of term 1. */
const FOUNDED = members.length;
const TURNS = 3;
/** Small, so that a conversation fills several. */
const SEGMENT_BYTES = 2048;
/** The length value that separates two joined inputs. */
const NEXT_INPUT = 0xffef;
/** No log reaches this index by itself. */
const FAR = 2 ** 31;
/** A member that has exited or left its cluster is useless and slow to replace, so few entries cause that. */
const UNAPPLIABLE_ONE_IN = 1024;
const REMOVAL_ONE_IN = 64;
/** A conversation continues with the next input, so a single input need not be long. */
const MOST_ITEMS = 4;
/** While a member stops, time advances this many times, in steps so large that it never waits. */
const STOP_STEPS = 10;
const STOP_STEP_MS = 60_000;

const unreachable = (): Promise<never> => Promise.reject(new Error('not reached'));

function transport(onSent: (message: RaftMessage) => void): PeerTransport {
  return {
    send: (messages) => {
      for (const message of messages) {
        RaftMessage.encode(message);
        onSent(message);
      }
    },
    addPeer: () => undefined,
    removePeer: () => undefined,
    updatePeer: () => undefined,
    activeSinceMs: () => undefined,
    isPostingProposal: () => false,
    streamEndedMs: () => undefined,
    batchesOverLongLink: () => false,
    askReport() {},
    versionOf: () => undefined,
    softwareOf: () => undefined,
    renewLease: unreachable,
    leaseTimeToLive: unreachable,
    promoteMember: unreachable,
    stop: async () => undefined,
  };
}

/** The base of an input's numbers: the end of the member's log when the input began. */
interface Origin {
  readonly index: number;
  /** Of the last entry. */
  readonly lastTerm: number;
  readonly term: number;
}

/** A member with its disk, clock and transport. */
class Subject {
  readonly #clock = new TestClock();
  readonly #disk = new MemoryDisk();
  readonly #place = new TestPlace({ clock: this.#clock, disk: this.#disk, directory: '/data' });
  #member: Member | undefined;
  #receiver: PeerReceiver | undefined;
  #origin: Origin = { index: 0, lastTerm: 1, term: 1 };
  #appliedIndex = 0;
  /** A term that the member has been in. */
  #term = 1;

  /** True until the member has exited by itself. */
  get lives(): boolean {
    return this.#place.fatals.length === 0;
  }

  /** Whether anything that is sent may still have an effect: a member does not listen to those that were removed. */
  get listens(): boolean {
    return this.lives && this.#receiver?.isRemoved(LEADER) === false;
  }

  async start(): Promise<void> {
    this.#member = await this.#place.start({
      initialCluster: INITIAL,
      walSegmentBytes: SEGMENT_BYTES,
      createTransport: (given) => {
        this.#receiver = given;
        return transport((message) => this.#sent(message));
      },
    });
    await this.#settle();
  }

  /** Makes the current end of the log the base of later numbers. */
  mark(): void {
    const member = this.#member as Member;
    const { index, term } = member.receiver.appliedState();
    this.#origin = { index: index - FOUNDED, lastTerm: term, term: Math.max(this.#term, member.term()) };
  }

  #sent({ type, term }: RaftMessage): void {
    // A pre-vote does not move any member into its term.
    if (type !== MessageType.MsgPreVote && type !== MessageType.MsgPreVoteResp)
      this.#term = Math.max(this.#term, term);
  }

  async step(message: RaftMessage): Promise<void> {
    this.#receiver?.step(countedFrom(this.#origin, message));
    await this.#settle();
  }

  async pass(durationMs: number): Promise<void> {
    await this.#clock.advance(durationMs);
    await this.#settle();
  }

  check(): void {
    for (const failure of this.#place.fatals) checkFailure(failure);
    const appliedIndex = this.#member?.appliedIndex() ?? 0;
    assert.ok(appliedIndex >= this.#appliedIndex, 'what is applied stays');
    this.#appliedIndex = appliedIndex;
  }

  async stop(): Promise<void> {
    // A member that has failed does not stop a second time.
    if (!this.lives) return;
    let isOver = false;
    const stopped = (this.#member as Member).stop().finally(() => {
      isOver = true;
    });
    for (let step = 0; step < STOP_STEPS && !isOver; step++) {
      this.#clock.skip(STOP_STEP_MS);
      await this.pass(0);
    }
    assert.ok(isOver, 'a member stops');
    await stopped;
    this.check();
  }

  async #settle(): Promise<void> {
    for (let turn = 0; turn < TURNS; turn++) {
      this.#disk.complete();
      await this.#clock.turns(1);
    }
  }
}

/** Rebases plausible indexes and terms onto the end of this log: index 3 is its last entry, and term 1 is that entry's term. */
function countedFrom(origin: Origin, message: RaftMessage): RaftMessage {
  const placed = (index: number): number => (index === 0 || index >= FAR ? index : index + origin.index);
  const dated = (term: number): number => {
    if (term === 1) return origin.lastTerm;
    return term === 0 || term >= FAR ? term : origin.term + term - 1;
  };
  const { snapshot } = message;
  const metadata = snapshot?.metadata;
  return {
    ...message,
    term: dated(message.term),
    logTerm: dated(message.logTerm),
    index: placed(message.index),
    commit: placed(message.commit),
    rejectHint: placed(message.rejectHint),
    entries: message.entries.map((entry) => ({
      ...entry,
      index: placed(entry.index),
      term: dated(entry.term),
    })),
    snapshot:
      snapshot === undefined || metadata === undefined
        ? snapshot
        : {
            ...snapshot,
            metadata: { ...metadata, index: placed(metadata.index), term: dated(metadata.term) },
          },
  };
}

let subject: Subject | undefined;

async function reset(): Promise<void> {
  const last = subject;
  subject = undefined;
  await last?.stop();
}

/** The current member, or a new one if the current one is no longer usable. */
async function living(): Promise<Subject> {
  if (subject?.listens !== true) {
    await reset();
    subject = new Subject();
    await subject.start();
  }
  subject.mark();
  return subject;
}

/**
 * Each item is a two-byte length and a message. A length of 0xfff0 or more lets time pass instead, and `NEXT_INPUT` acts like the
 * start of a new input.
 */
async function converse(input: Buffer): Promise<void> {
  let member = await living();
  for (let at = 0; at + 2 <= input.length;) {
    const length = input.readUInt16LE(at);
    at += 2;
    if (length === NEXT_INPUT) {
      member.check();
      member = await living();
      continue;
    }
    if (length > NEXT_INPUT) {
      await member.pass(100 * (length & 15));
      continue;
    }
    const bytes = input.subarray(at, at + length);
    at += length;
    let message = RaftMessage.create();
    if (accepts(() => (message = RaftMessage.decode(bytes)), DecodeError)) await member.step(message);
  }
  member.check();
}

/** The same input, with its last item truncated to the bytes that exist. */
function closed(input: Uint8Array): Buffer {
  const bytes = Buffer.from(input);
  for (let at = 0; at + 2 <= bytes.length;) {
    const length = bytes.readUInt16LE(at);
    const start = at + 2;
    if (length >= NEXT_INPUT) at = start;
    else if (start + length <= bytes.length) at = start + length;
    else {
      bytes.writeUInt16LE(bytes.length - start, at);
      return bytes;
    }
    if (at === bytes.length - 1) return bytes.subarray(0, at);
  }
  return bytes;
}

function join(inputs: readonly Uint8Array[]): Buffer {
  const next = Buffer.alloc(2);
  next.writeUInt16LE(NEXT_INPUT);
  return Buffer.concat(inputs.flatMap((input, at) => (at === 0 ? [closed(input)] : [next, closed(input)])));
}

function checkFailure(failure: FatalError): void {
  for (let cause: unknown = failure; cause instanceof Error; cause = cause.cause) {
    if (cause instanceof AssertionError || cause instanceof TypeError || cause instanceof ReferenceError)
      throw cause;
    if (cause instanceof RangeError) throw cause;
  }
  assert.ok(failure.message.length > 0, 'a member that ends says why');
}

function confChange(random: Random): Buffer {
  const who = members[random.nextBelow(members.length)] ?? local;
  const type = random.nextBelow(4);
  const ends = type === ConfChangeType.ConfChangeRemoveNode && random.nextBelow(REMOVAL_ONE_IN) > 0;
  return ConfChange.encode({
    ID: 1n,
    type,
    nodeID: ends || random.nextBelow(4) === 0 ? BigInt(random.nextBelow(9)) : who.id,
    context: Buffer.from(encodeMember(who)),
  });
}

function v2Request(random: Random): V2Request {
  const path = ['/1/a', '/1/a/b', '/0/version', '/', ''][random.nextBelow(5)] as string;
  // An invalid version makes the member exit.
  const isVersion = path === '/0/version' && random.nextBelow(UNAPPLIABLE_ONE_IN) > 0;
  return V2Request.create({
    ID: 1n,
    method: ['PUT', 'POST', 'DELETE', 'QGET', 'SYNC'][random.nextBelow(5)] as string,
    path,
    val: isVersion ? '3.4.0' : (['', 'x', '3.4.0'][random.nextBelow(3)] as string),
    dir: random.nextBelow(4) === 0,
    time: BigInt(random.nextUint32()),
    expiration: BigInt(random.nextBelow(3)) * 1_700_000_002_000_000_000n,
  });
}

function requestField(property: string): FieldInfo {
  const field = InternalRaftRequest.fields.find((candidate) => candidate.property === property);
  assert.ok(field !== undefined, property);
  return field;
}

/** A member can apply client requests with any values. Most are writes. */
const clientFields = [
  ...['put', 'put', 'put', 'put', 'deleteRange', 'txn', 'txn', 'txn'],
  ...['compaction', 'leaseGrant', 'leaseRevoke', 'leaseCheckpoint'],
].map(requestField);
/** An alarm blocks most of the other requests. */
const alarmField = requestField('alarm');

/** Requests about the same few keys, leases and revisions, so that they interact. */
function related(random: Random, message: MessageValue): void {
  for (const [property, value] of Object.entries(message)) {
    if (property === 'key') message[property] = Buffer.from('abc'.charAt(random.nextBelow(3)));
    else if (property === 'rangeEnd')
      message[property] = Buffer.from(['', '', 'c', '\0'][random.nextBelow(4)] as string);
    else if (property === 'lease') message[property] = random.nextBelow(4) === 0 ? 1n : 0n;
    else if (typeof value === 'bigint') message[property] = BigInt(random.nextBelow(4));
    else if (typeof value === 'number' && value > 8) message[property] = random.nextBelow(16);
    else if (property.startsWith('ignore')) message[property] = random.nextBelow(8) === 0;
    else if (Array.isArray(value)) {
      for (const item of value as readonly MessageValue[]) if (isMessage(item)) related(random, item);
    } else if (isMessage(value)) related(random, value);
  }
}

function isMessage(value: unknown): value is MessageValue {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}

function v3Request(random: Random): InternalRaftRequest {
  const request = InternalRaftRequest.create();
  const who = members[random.nextBelow(members.length)] ?? local;
  const kind = random.nextBelow(16);
  if (kind === 0)
    request.clusterVersionSet = { ver: ['3.0.0', '3.4.0', '3.5.0'][random.nextBelow(3)] as string };
  else if (kind === 1)
    request.clusterMemberAttrSet = {
      memberID: who.id,
      memberAttributes: { name: who.name, clientUrls: ['http://a:1'] },
    };
  else if (kind === 2) request.downgradeInfoSet = { enabled: random.nextBelow(2) === 0, ver: '3.4.0' };
  else if (kind === 3) request.v2 = v2Request(random);
  else {
    const isAlarm = kind === 4 && random.nextBelow(8) === 0;
    const field = isAlarm ? alarmField : (clientFields[random.nextBelow(clientFields.length)] ?? alarmField);
    const message = randomMessage(random, field.message?.() as ProtoType<unknown>, 4) as MessageValue;
    if (random.nextBelow(4) > 0) related(random, message);
    Object.assign(request, { [field.property]: message });
  }
  return request;
}

/** An entry that a member cannot apply, which makes it exit. */
function unappliable(random: Random): { type: number; data: Buffer } {
  const v2 = { ID: 1n, method: 'HEAD', path: '/0/members/1/attributes', val: '{}' };
  const change = { ID: 1n, type: 4, nodeID: 1n, context: Buffer.from('{') };
  switch (random.nextBelow(4)) {
    case 0:
      return { type: EntryType.EntryNormal, data: random.fill(Buffer.alloc(random.nextBelow(8))) as Buffer };
    case 1:
      return { type: EntryType.EntryNormal, data: V2Request.encode(V2Request.create(v2)) };
    case 2:
      return { type: EntryType.EntryConfChange, data: ConfChange.encode(change) };
    default: {
      const type = InternalRaftRequest as ProtoType<unknown>;
      return { type: EntryType.EntryNormal, data: type.encode(randomMessage(random, type, 4)) };
    }
  }
}

function entryData(random: Random): { type: number; data: Buffer } {
  if (random.nextBelow(UNAPPLIABLE_ONE_IN) === 0) return unappliable(random);
  const kind = random.nextBelow(16);
  if (kind === 0) return { type: EntryType.EntryConfChange, data: confChange(random) };
  if (kind < 4) return { type: EntryType.EntryNormal, data: V2Request.encode(v2Request(random)) };
  return { type: EntryType.EntryNormal, data: InternalRaftRequest.encode(v3Request(random)) };
}

/** The same message; most of its entries hold what a member can apply, should they come to be committed. */
function applicable(random: Random, message: RaftMessage): RaftMessage {
  if (random.nextBelow(32) === 0) return message;
  return { ...message, entries: message.entries.map((entry) => ({ ...entry, ...entryData(random) })) };
}

function generate(random: Random): Buffer {
  const parts: Buffer[] = [];
  let last = FOUNDED;
  let lastTerm = 1;
  const put = (message: RaftMessage): void => {
    let bytes: Buffer = Buffer.alloc(0);
    if (!accepts(() => (bytes = RaftMessage.encode(message)), RangeError) || bytes.length >= 0xfff0) return;
    const head = Buffer.alloc(2);
    head.writeUInt16LE(bytes.length);
    parts.push(head, bytes);
  };
  for (let left = 1 + random.nextBelow(MOST_ITEMS); left > 0; left--) {
    if (random.nextBelow(8) === 0) {
      parts.push(Buffer.from([0xf0 + random.nextBelow(16), 0xff]));
    } else if (random.nextBelow(4) === 0) {
      put(applicable(random, { ...hostileMessage(random), to: local.id, from: LEADER }));
    } else {
      const { type, data } = entryData(random);
      const entry = { type, term: 2, index: last + 1, data };
      put(
        RaftMessage.create({
          type: MessageType.MsgApp,
          to: local.id,
          from: LEADER,
          term: 2,
          logTerm: lastTerm,
          index: last,
          entries: [entry],
          commit: last + 1,
        }),
      );
      last++;
      lastTerm = 2;
    }
  }
  return Buffer.concat(parts);
}

export const targets: readonly FuzzTarget[] = [
  {
    name: 'member',
    run: converse,
    chain: { reset, join },
    maxBytes: 4096,
    memoryBytes: 32 << 20,
    seeds: () => [],
    generate,
    // A changed conversation mostly ends in an entry that cannot be read, which makes the member exit.
    mix: { generated: 0.9, intact: 0.85 },
  },
];
