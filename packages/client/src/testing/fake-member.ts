/**
 * A member for tests: keys with revisions, watches, leases and tokens in memory, served over the real wire layer. It implements
 * only what the client's tests need, and fails on command.
 */
import { type EtcdError, errors } from '@quorate/base';
import {
  CompareTarget,
  Event,
  EventType,
  KeyValue,
  type MethodInfo,
  type RangeRequest,
  RangeResponse,
  ResponseHeader,
  ResponseOp,
  SortOrder,
  SortTarget,
  services,
  type TxnRequest,
  TxnResponse,
  type WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import {
  createServer,
  GrpcRouter,
  type Listener,
  type ServerStream,
  type UnaryCall,
  type WireServer,
} from '@quorate/wire';

interface ActiveWatch {
  readonly id: number;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** State that several members (or one before and after a restart) may share. */
export class FakeStore {
  revision = 1;
  readonly keys = new Map<string, KeyValue>();
  readonly history: Event[] = [];
  compacted = 0;
  readonly streams = new Map<ServerStream, Map<number, ActiveWatch>>();

  put(key: Uint8Array, value: Uint8Array, lease = 0n): void {
    const name = Buffer.from(key).toString('latin1');
    const before = this.keys.get(name);
    this.revision++;
    const kv = KeyValue.create({
      key: Buffer.from(key),
      value: Buffer.from(value),
      lease,
      createRevision: before?.createRevision ?? this.revision,
      modRevision: this.revision,
      version: (before?.version ?? 0) + 1,
    });
    this.keys.set(name, kv);
    this.#happened(Event.create({ type: EventType.PUT, kv }));
  }

  delete(key: Uint8Array): number {
    if (!this.keys.delete(Buffer.from(key).toString('latin1'))) return 0;
    this.revision++;
    const kv = KeyValue.create({ key: Buffer.from(key), modRevision: this.revision });
    this.#happened(Event.create({ type: EventType.DELETE, kv }));
    return 1;
  }

  range(request: RangeRequest): RangeResponse {
    let kvs = this.#keysAt(request.revision).filter((kv) => inRange(kv.key, request.key, request.rangeEnd));
    if (request.maxCreateRevision !== 0)
      kvs = kvs.filter((kv) => kv.createRevision <= request.maxCreateRevision);
    const count = kvs.length;
    if (request.sortTarget === SortTarget.CREATE) kvs.sort((a, b) => a.createRevision - b.createRevision);
    else kvs.sort((a, b) => Buffer.compare(a.key, b.key));
    if (request.sortOrder === SortOrder.DESCEND) kvs.reverse();
    if (request.limit > 0) kvs = kvs.slice(0, request.limit);
    return RangeResponse.create({ header: this.header(), kvs, count });
  }

  #keysAt(revision: number): KeyValue[] {
    if (revision <= 0) return [...this.keys.values()];
    const past = this.history.filter(({ kv }) => (kv?.modRevision ?? 0) <= revision);
    const latest = new Map(past.map((event) => [`${event.kv?.key}`, event]));
    return [...latest.values()].flatMap(({ type, kv }) => (type === EventType.PUT && kv ? [kv] : []));
  }

  txn(request: TxnRequest): TxnResponse {
    const succeeded = request.compare.every((compare) => {
      const kv = this.keys.get(Buffer.from(compare.key).toString('latin1'));
      return compare.target === CompareTarget.CREATE && (kv?.createRevision ?? 0) === compare.createRevision;
    });
    const responses = (succeeded ? request.success : request.failure).map((op) => {
      if (op.requestPut !== undefined) this.put(op.requestPut.key, op.requestPut.value, op.requestPut.lease);
      else if (op.requestDeleteRange !== undefined) this.delete(op.requestDeleteRange.key);
      else if (op.requestRange !== undefined)
        return ResponseOp.create({ responseRange: this.range(op.requestRange) });
      return ResponseOp.create();
    });
    return TxnResponse.create({ header: this.header(), succeeded, responses });
  }

  header(): ResponseHeader {
    return ResponseHeader.create({ clusterId: 1n, memberId: 2n, revision: this.revision, raftTerm: 1 });
  }

  #happened(event: Event): void {
    this.history.push(event);
    for (const [stream, watches] of this.streams) {
      for (const watch of watches.values()) this.deliver(stream, watch, [event]);
    }
  }

  deliver(stream: ServerStream, watch: ActiveWatch, events: readonly Event[]): void {
    const own = events.filter((event) =>
      inRange(event.kv?.key ?? Buffer.alloc(0), watch.key, watch.rangeEnd),
    );
    if (own.length === 0) return;
    stream.send(
      WatchResponse.encode(WatchResponse.create({ header: this.header(), watchId: watch.id, events: own })),
    );
  }
}

function inRange(key: Uint8Array, first: Uint8Array, end: Uint8Array): boolean {
  if (end.length === 0) return Buffer.compare(key, first) === 0;
  if (Buffer.compare(key, first) < 0) return false;
  return (end.length === 1 && end[0] === 0) || Buffer.compare(key, end) < 0;
}

export class FakeMember {
  readonly store: FakeStore;
  /** Calls received, by method name. */
  readonly calls = new Map<string, number>();
  /** Each of the next unary calls takes one of these errors, and fails with it. */
  readonly failures: EtcdError[] = [];
  /** Each of the next unary calls takes one of these errors. It is executed, but still fails with the error. */
  readonly lostAnswers: EtcdError[] = [];
  /** Leaves unary calls without a response, as a member without a quorum does for seconds. */
  withoutQuorum = false;
  /** If set, collects unary calls instead of executing them. Each entry executes its call, even if that has ended meanwhile. */
  held: (() => void)[] | undefined;
  /** If set, lease and watch streams end at once with this error. */
  streamFailure: EtcdError | undefined;
  #leaderless = false;
  /** Turns token checking on; holds the valid tokens. */
  tokens: Set<string> | undefined;
  /** Leaves unary calls with an unknown token without a response, as a restored Go etcd does. */
  awaitsUnknownTokens = false;
  issued = 0;
  issuesJwts = false;
  readonly leases = new Map<bigint, number>();
  /** Leaves lease renewals without a response. */
  silent = false;
  /** A renewal of this lease ends its stream, as a missing permission does. */
  deniedLease: bigint | undefined;
  keepAliveStreams = 0;
  progressRequests = 0;
  /** Ignores the client's watch IDs, and responds to the latest of several creations first, as Go etcd's gRPC proxy may. */
  reordersWatches = false;
  /** Watches of this key are refused. */
  deniedWatchKey: string | undefined;
  /** If set, every other watch is refused with this error. */
  watchRefusal: EtcdError | undefined;
  /** If set before the start, Status is served with it. */
  version: string | undefined;
  #server: WireServer | undefined;
  #listener: Listener | undefined;

  constructor(store: FakeStore = new FakeStore()) {
    this.store = store;
  }

  get endpoint(): string {
    return `127.0.0.1:${this.#listener?.port}`;
  }

  /** Listens on a free port, or on the one given. */
  async start(port = 0): Promise<this> {
    const server = createServer({ grpc: this.#router() });
    this.#server = server;
    this.#listener = await server.listen({ host: '127.0.0.1', port });
    return this;
  }

  get port(): number {
    return this.#listener?.port ?? 0;
  }

  /** Cuts all connections. */
  stop(): void {
    this.#server?.destroy();
    this.#server = undefined;
    this.store.streams.clear();
  }

  /** Ends all streams as a restarting server would. */
  breakStreams(): void {
    for (const stream of this.store.streams.keys()) stream.end(errors.stopped.code, errors.stopped.message);
    this.store.streams.clear();
  }

  /** Ends the streams that need a leader, and refuses more of them. */
  loseLeader(): void {
    this.#leaderless = true;
    for (const stream of this.store.streams.keys()) {
      if (this.#refuse(stream)) this.store.streams.delete(stream);
    }
  }

  #router(): GrpcRouter {
    const router = new GrpcRouter();
    const { KV, Lease, Auth, Maintenance, Watch } = services;
    const { store, version } = this;
    if (version !== undefined)
      this.#unary(router, Maintenance.Status, () => Maintenance.Status.response.create({ version }));
    this.#unary(router, KV.Range, (request) => store.range(request));
    this.#unary(router, KV.Put, (request) => {
      store.put(request.key, request.value, request.lease);
      return KV.Put.response.create({ header: store.header() });
    });
    this.#unary(router, KV.DeleteRange, (request) =>
      KV.DeleteRange.response.create({ header: store.header(), deleted: store.delete(request.key) }),
    );
    this.#unary(router, KV.Txn, (request) => store.txn(request));
    this.#unary(router, Lease.LeaseGrant, (request) => {
      const ID = BigInt(this.leases.size + 100);
      this.leases.set(ID, request.TTL);
      return Lease.LeaseGrant.response.create({ header: store.header(), ID, TTL: request.TTL });
    });
    this.#unary(router, Lease.LeaseRevoke, (request) => {
      this.leases.delete(request.ID);
      return Lease.LeaseRevoke.response.create({ header: store.header() });
    });
    router.unary(Auth.Authenticate.path, (call) => {
      const refusal = this.tokens === undefined ? errors.authNotEnabled : this.failures.shift();
      if (refusal !== undefined) {
        call.fail(refusal.code, refusal.message);
        return;
      }
      this.issued++;
      const token = `${this.issuesJwts ? 'header.payload.' : ''}token-${this.issued}`;
      this.tokens?.add(token);
      call.reply(Auth.Authenticate.response.encode(Auth.Authenticate.response.create({ token })));
    });
    router.unary(services.Health.Check.path, (call) => {
      if (this.#leaderless) call.fail(errors.noLeader.code, errors.noLeader.message);
      else call.reply(new Uint8Array());
    });
    router.stream(Lease.LeaseKeepAlive.path, (stream) => {
      if (this.#refuse(stream)) return;
      this.keepAliveStreams++;
      stream.onMessage = (message) => {
        if (this.silent) return;
        const { ID } = Lease.LeaseKeepAlive.request.decode(message);
        if (ID === this.deniedLease) {
          stream.end(errors.permissionDenied.code, errors.permissionDenied.message);
          return;
        }
        const TTL = this.leases.get(ID) ?? 0;
        const response = Lease.LeaseKeepAlive.response.create({ header: store.header(), ID, TTL });
        stream.send(Lease.LeaseKeepAlive.response.encode(response));
      };
      stream.onHalfClose = () => {
        if (!this.silent) stream.end();
      };
    });
    router.stream(Maintenance.Snapshot.path, (stream) => {
      stream.onHalfClose = () => {
        for (let i = 0; i < 100; i++) {
          const piece = Maintenance.Snapshot.response.create({
            blob: Buffer.alloc(1000, i),
            remainingBytes: 99 - i,
          });
          stream.send(Maintenance.Snapshot.response.encode(piece));
        }
        stream.end();
      };
    });
    router.stream(Watch.Watch.path, (stream) => this.#watch(stream));
    return router;
  }

  #unary<Request, Response>(
    router: GrpcRouter,
    method: MethodInfo<Request, Response>,
    answer: (request: Request) => Response,
  ): void {
    const name = method.path.replace(/^.*\//, '');
    router.unary(method.path, (call: UnaryCall, bytes) => {
      this.calls.set(name, (this.calls.get(name) ?? 0) + 1);
      if (this.withoutQuorum || (this.awaitsUnknownTokens && this.#tokenFailure(call))) return;
      const request = method.request.decode(Buffer.from(bytes));
      const carryOut = (): void => {
        const refusal = this.failures.shift() ?? this.#tokenFailure(call);
        const response = refusal === undefined ? answer(request) : undefined;
        const failure = refusal ?? this.lostAnswers.shift();
        if (failure !== undefined) call.fail(failure.code, failure.message);
        else call.reply(method.response.encode(response as Response));
      };
      if (this.held === undefined) carryOut();
      else this.held.push(carryOut);
    });
  }

  #tokenFailure(call: Pick<UnaryCall, 'header'>): EtcdError | undefined {
    if (this.tokens === undefined) return undefined;
    const token = call.header('token');
    if (token === undefined) return errors.userEmpty;
    return this.tokens.has(token) ? undefined : errors.invalidAuthToken;
  }

  #refuse(stream: ServerStream): boolean {
    const isWithoutLeader = this.#leaderless && stream.header('hasleader') === 'true';
    const failure = isWithoutLeader ? errors.noLeader : this.streamFailure;
    if (failure !== undefined) stream.end(failure.code, failure.message);
    return failure !== undefined;
  }

  #watch(stream: ServerStream): void {
    if (this.#refuse(stream)) return;
    const { store } = this;
    const watches = new Map<number, ActiveWatch>();
    store.streams.set(stream, watches);
    // Go etcd keeps these until they are canceled, and meanwhile ignores requests for progress.
    const compacted = new Set<number>();
    let nextId = 0;
    const send = (response: Partial<WatchResponse>): void => {
      stream.send(WatchResponse.encode(WatchResponse.create({ header: store.header(), ...response })));
    };
    const create = ({ key, rangeEnd, startRevision }: WatchCreateRequest, id: number): void => {
      const watch = { id, key, rangeEnd };
      send({ watchId: id, created: true });
      if (startRevision !== 0 && startRevision <= store.compacted) {
        send({ watchId: id, canceled: true, compactRevision: store.compacted });
        compacted.add(id);
        return;
      }
      watches.set(id, watch);
      if (startRevision === 0) return;
      const past = store.history.filter((event) => (event.kv?.modRevision ?? 0) >= startRevision);
      store.deliver(stream, watch, past);
    };
    const delayed: (() => void)[] = [];
    stream.onCancel = () => store.streams.delete(stream);
    stream.onMessage = (message) => {
      const { createRequest, cancelRequest, progressRequest } = WatchRequest.decode(Buffer.from(message));
      if (progressRequest !== undefined) {
        this.progressRequests++;
        if (compacted.size === 0) send({ watchId: -1 });
      }
      if (
        cancelRequest !== undefined &&
        (watches.delete(cancelRequest.watchId) || compacted.delete(cancelRequest.watchId))
      ) {
        send({ watchId: cancelRequest.watchId, canceled: true });
      }
      if (createRequest === undefined) return;
      const isDenied = `${createRequest.key}` === this.deniedWatchKey;
      const refusal = isDenied ? errors.permissionDenied : (this.watchRefusal ?? this.#tokenFailure(stream));
      if (refusal !== undefined) {
        send({ watchId: -1, created: true, canceled: true, cancelReason: refusal.message });
      } else if (this.reordersWatches) {
        const id = nextId++;
        delayed.push(() => create(createRequest, id));
        setTimeout(() => delayed.pop()?.(), 5);
      } else create(createRequest, createRequest.watchId || nextId++);
    };
  }
}
