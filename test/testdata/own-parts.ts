// A program written for 0.8. Its backend, transport and members have only the properties that 0.8 requires.
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ApplyResult,
  archiveSupport,
  createMember,
  healSupport,
  loadCommand,
  Member,
  type MemberApi,
  type MemberOptions,
  type PeerReceiver,
  type PeerTransport,
  type RaftOp,
  recoverSupport,
  silentLogger as logger,
  startChecks,
  startServer,
} from 'quorate/server';

type Backend = Member['backend'];
type BackendOptions = Parameters<NonNullable<MemberOptions['openBackend']>>[1];
type RequiredKeys<T> = { [K in keyof T]-?: object extends Pick<T, K> ? never : K }[keyof T];

/** What the package does not export. */
interface Host extends Pick<MemberOptions, 'clock' | 'disk' | 'random'> {
  openStore(path: string, options: BackendOptions): Backend;
}

/** A frozen object with only these properties, all of them inherited, as in a class. */
function only<T extends object, Key extends keyof T>(source: T, keys: readonly Key[]): Pick<T, Key> {
  const prototype = {};
  for (const key of keys) {
    const get = (): unknown => (typeof source[key] === 'function' ? source[key].bind(source) : source[key]);
    Object.defineProperty(prototype, key, { get });
  }
  return Object.freeze(Object.create(prototype));
}

const plainBackend = (store: Backend): Backend =>
  only(store, [
    'get',
    'put',
    'delete',
    'range',
    'appendRevision',
    'deleteRevision',
    'getRevision',
    'readRevisions',
    'readIndex',
    'setBeforeCommit',
    'forceCommit',
    'pendingBytes',
    'size',
    'counters',
    'openReaders',
    'setObserver',
    'defragment',
    'releaseMemory',
    'hashRevisions',
    'hashAll',
    'snapshot',
    'abandon',
    'close',
  ]);

const plainMember = (member: Member): MemberApi & { isPristine(): boolean } =>
  only(member, [
    'name',
    'memberId',
    'clusterId',
    'revision',
    'term',
    'committedIndex',
    'appliedIndex',
    'leaderId',
    'isLeader',
    'isLearner',
    'isStopping',
    'propose',
    'readBarrier',
    'range',
    'readTxn',
    'checkTxn',
    'kv',
    'backend',
    'v2',
    'lease',
    'membership',
    'alarms',
    'onAlarm',
    'isQuarantined',
    'status',
    'counters',
    'internalErrors',
    'selfStats',
    'leaderStats',
    'defragment',
    'hash',
    'moveLeader',
    'onLeaderChange',
    'onStopping',
    'onReady',
    'isPristine',
  ]);

/** A mock of these parts of a member needs nothing more. */
export const mocked: [
  Record<RequiredKeys<Member['writes']>, 0>,
  Record<RequiredKeys<Member['agreement']>, 0>,
  Member['fitness'],
] = [
  { heldBack: 0, propose: 0 },
  { history: 0, isForeign: 0, digests: 0, onDigestMismatch: 0 },
  {
    sickness: { reason: 'disk-stalled', othersServe: 'no', isLasting: true },
    reasons: [],
    isOutOfTouch: false,
    space: undefined,
    onChange: () => () => {},
  },
];

class Transport implements PeerTransport {
  readonly #receivers: Map<bigint, PeerReceiver>;
  constructor(receivers: Map<bigint, PeerReceiver>) {
    this.#receivers = receivers;
  }
  send(messages: Parameters<PeerTransport['send']>[0]): void {
    for (const message of structuredClone(messages))
      setImmediate(() => this.#receivers.get(message.to)?.step(message));
  }
  addPeer(): void {}
  removePeer(): void {}
  updatePeer(): void {}
  activeSinceMs = () => 0;
  versionOf = () => '3.7.0';
  softwareOf = () => ({ version: '3.7.0', isOurs: true });
  renewLease = async () => 0;
  leaseTimeToLive = async () => undefined;
  async promoteMember(): Promise<void> {}
  async stop(): Promise<void> {}
}

const bytes = (text: string): Uint8Array => Buffer.from(text);
const ALL = { key: bytes('\0'), rangeEnd: bytes('\0') };
const ANONYMOUS = { raw: undefined, requester: undefined };
const putOp = (key: string): RaftOp => ({
  kind: 'put',
  request: {
    key: bytes(key),
    value: bytes('value'),
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  },
  ...ANONYMOUS,
});
const write = (member: MemberApi, op: RaftOp): Promise<ApplyResult> =>
  new Promise((done, failed) => member.propose(op, { cancelled: false, done, failed }));

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await sleep(5);
}

export async function ownParts({ clock, disk, random, openStore }: Host): Promise<void> {
  const receivers = new Map<bigint, PeerReceiver>();
  const backends: Backend[] = [];
  const openBackend = (path: string, options: BackendOptions): Backend => {
    const backend = plainBackend(openStore(path, options));
    backends.push(backend);
    return backend;
  };
  const common = { clock, disk, random, logger, openBackend };
  const start = (name: string, port: number): Promise<Member> =>
    createMember(
      Object.freeze<MemberOptions>({
        ...common,
        name,
        dataDir: name,
        peerURLs: [`http://127.0.0.1:${port}`],
        clientURLs: [],
        initialCluster: 'a=http://127.0.0.1:1,b=http://127.0.0.1:2',
        initialClusterToken: 'token',
        initialClusterState: 'new',
        deleteStepKeys: 2,
        strictReconfigCheck: false,
        hashCompactions: true,
        onFatal: assert.ifError,
        createTransport: (receiver, { memberId }) => new Transport(receivers.set(memberId, receiver)),
      }),
    );
  const [a, b] = [await start('a', 1), await start('b', 2)];
  await Promise.all([a, b].map((member) => new Promise<void>((ready) => member.onReady(ready))));
  assert.ok(a instanceof Member);
  assert.equal(a.backend, backends[0]);
  assert.equal(receivers.get(a.memberId)?.appliedState().backend, backends[0]);

  const [leader, follower] = a.isLeader() ? [a, b] : [b, a];
  await Promise.all([...'abcdefgh'].map((key) => write(follower, putOp(key))));
  const { revision } = await write(leader, {
    kind: 'deleteRange',
    request: { ...ALL, prevKv: true },
    ...ANONYMOUS,
  });
  const scan = leader.kv.openScan(ALL.key, ALL.rangeEnd, revision - 1, 0, false);
  assert.equal(scan.next(100, 10_000).length, 8);
  scan.close();
  await write(leader, putOp('kept'));
  await write(leader, {
    kind: 'compaction',
    request: { revision: revision + 1, physical: true },
    ...ANONYMOUS,
  });
  assert.equal(leader.backend.readRevisions(0, 0, 100, 100, 10_000).length, 1);
  await leader.defragment();
  assert.equal(follower.lease.batchesOverLongLink?.(), false);

  const member = plainMember(leader);
  const standing = await healSupport.standingOf({ member, foundedWith: [], acceptsChanges: false }, clock);
  assert.deepEqual(
    [standing.hasQuorum, standing.history, standing.committed, standing.isSick],
    [true, undefined, undefined, undefined],
  );
  await assert.rejects(healSupport.changeRoster(member, { kind: 'remove', id: 1n }), /member not found/);
  const archived = archiveSupport.archivedMember(member, {} as never, clock);
  await archived.catchUp();
  assert.deepEqual([archived.isSuspect(), archived.ancestors?.()], [false, undefined]);
  let requests = 0;
  const ask = async () => ({ kind: 'failed', error: `request ${++requests}` }) as const;
  const stopChecks = startChecks(
    { member, ask, logger, timeoutMs: 1000 },
    { intervalMs: 5, compactionIntervalMs: 5 },
    clock,
  );
  await until(() => requests > 2);
  stopChecks();
  await Promise.all([a.stop(), b.stop()]);

  const recovery = await recoverSupport.recoverMember({ ...common, dataDir: leader.name, bumpRevision: 100 });
  assert.ok(recovery !== undefined && recovery.revision > 100);
  const backend = openBackend('replayed', { clock, onError: assert.ifError });
  const state = await archiveSupport.openReplayState({ clusterId: 1n, v2: undefined }, backend, clock);
  await state.kv.compact(1);
  state.kv.close();
  await backend.close();
}

export async function lostFiles(clientUrl: string, peerUrl: string): Promise<void> {
  const command = loadCommand(
    [
      '--data-dir=data',
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
    ],
    {},
  );
  assert.ok(command.kind === 'serve');
  const server = await startServer(command.config, logger, assert.ifError);
  const { member } = server;
  assert.ok(member instanceof Member);
  await write(member, putOp('key'));
  await member.backend.forceCommit();
  renameSync('data', 'moved');
  const { fitness } = member;
  await until(() => fitness.sickness !== undefined);
  const reasons: readonly ('disk-stalled' | 'no-leader' | 'apply-stalled' | 'disk-full')[] = fitness.reasons;
  assert.deepEqual(
    [fitness.sickness?.reason, reasons, fitness.hasLostFiles],
    ['disk-stalled', ['disk-stalled'], true],
  );
  assert.deepEqual(member.status().errors, ['etcdserver: member is sick: files-lost']);
  renameSync('moved', 'data');
  await until(() => fitness.sickness === undefined);
  await server.stop();
}
