// One simulated machine: its disk, clock and backend, and the process on it, which may be down. It can crash in two ways. In a
// power loss, unsynced data is lost or torn. If only the process ends, its writes stay in the page cache.

import {
  assert,
  type Clock,
  coverageMark,
  type FatalError,
  makeDirectoryDurable,
  schedulerOf,
} from '@quorate/base';
import type { MemberLogger } from '@quorate/server';
import type { ServerConfig, TransportCluster } from '@quorate/server/internal';
import {
  createMetrics,
  createShared,
  type DataPaths,
  dataPaths,
  type InstanceEvents,
  LifecycleState,
  type Member,
  type MemoryStore,
  type PeerReceiver,
  type PeerTransport,
  RESTART,
  RunningInstance,
  UnusableData,
} from '@quorate/server/internal';
import {
  type Backend,
  type BackendOptions,
  MemoryBackend,
  type MemoryBackendOptions,
  SimulatedPages,
  Snapshotter,
  Wal,
} from '@quorate/storage';
import type { GrpcRouter, HttpHandler } from '@quorate/wire';
import { SimDisk, type SimOperation } from '../sim-disk.ts';
import type { SimLoss } from '../sim-disk-content.ts';
import { addressOf } from './addresses.ts';
import { ageOf } from './age.ts';
import { Draw } from './draw.ts';
import { processSettings } from './restart-settings.ts';
import type { RevisionLog } from './revision-log.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimSettings } from './settings.ts';
import { SimClock } from './sim-clock.ts';
import { findSimPlace, type InquirerWorld } from './sim-inquirer.ts';
import { type AskStanding, simPlatform } from './sim-platform.ts';
import type { SimWitness } from './sim-witness.ts';
import { keepFigures } from './store-figures.ts';

/** On this share of the machines, the first read of each stored record needs the disk. */
const COLD_STORE_SHARE = 0.25;
const MEAN_FETCH_MS = 2;

/** What a machine needs of its world. */
export interface NodeWorld extends InquirerWorld {
  readonly settings: SimSettings;
  readonly scheduler: Scheduler;
  readonly log: Pick<RevisionLog, 'attach'>;
  readonly initialCluster: string;
  readonly archive: { openStore(clock: SimClock): MemoryStore } | undefined;
  readonly witness?: SimWitness | undefined;
  createTransport(node: SimNode, receiver: PeerReceiver, cluster: TransportCluster): PeerTransport;
  trace(who: string, text: string): void;
  /** Entries were applied. */
  applied(node: SimNode): void;
  /** Asks the world to call `settle` after the current event, because the process has failed, lost power or must install a snapshot. */
  unsettled(): void;
  started(node: SimNode): void;
  /** The process has ended, and the machine resets its connections. */
  connectionsBroke(node: SimNode): void;
  /** Its member has stopped to install a snapshot. The process and its client connections go on. */
  retired?(node: SimNode): void;
  /** The process is gone, for whatever reason. */
  wentDown(node: SimNode): void;
  /** The process has ended by itself, or could not start. */
  ended(node: SimNode, error: unknown): void;
}

/** Everything that a machine has stored. */
export interface DiskImage {
  readonly disk: SimDisk;
  readonly backend: MemoryBackend | undefined;
  readonly staged: { readonly index: number; readonly store: MemoryBackend } | undefined;
}

/** What a supervisor adds to a start. */
export interface Supervision {
  readonly signal: AbortSignal;
  readonly askStanding: AskStanding;
  readonly state: LifecycleState;
}

export type NodeState = 'down' | 'starting' | 'up' | 'stopping';

export class SimNode {
  readonly index: number;
  readonly name: string;
  /** The peer URL that it advertises. */
  readonly url: string;
  readonly clock: SimClock;
  disk: SimDisk;
  /** 0n until the machine has run as a member. */
  memberId = 0n;
  /** Whether the process is restarted when it ends. */
  inService = false;
  /** Whether a fault has corrupted the disk. */
  isRotten = false;
  /** Whether the current process has logged the file and offset of some damage. */
  hasNamedDamage = false;
  /** For a machine that joins a running cluster, returns its --initial-cluster at each start. Undefined for a founding member. */
  joining: (() => string) | undefined;
  state: NodeState = 'down';
  member: Member | undefined;
  /** The current or last member. A response that takes several turns can end after its member has stopped to install a snapshot. */
  lastMember: Member | undefined;
  instance: RunningInstance | undefined;
  /** Set while the client port is open. */
  router: GrpcRouter | undefined;
  /** Valid while `router` is set. */
  http: HttpHandler | undefined;
  receiver: PeerReceiver | undefined;
  /** What the peer port reports until the member is open. */
  announcesRestore = false;
  /** The members from which the current member has received a message. It can respond to them before its log names them. */
  readonly heard = new Set<bigint>();
  /** The heartbeat interval and election timeout of the current process. */
  timing = { heartbeatIntervalMs: 0, electionTimeoutMs: 0 };
  /** The statistics of the requests that its fair queues hold back, as given to its metrics. */
  heldBack: Parameters<ReturnType<typeof createMetrics>['bindQueues']>[0] | undefined;
  /** The peer URLs of the members that still have the data from before a restore or a recovery, as given to its metrics. */
  survivors: Parameters<ReturnType<typeof createMetrics>['survivorsFound']>[0] | undefined;
  /** A counter that increases whenever its member stops: with the process, or to install a snapshot. */
  life = 0;
  /** Starts of the process so far. */
  starts = 0;
  /** The world time of the last successful start. */
  upSinceMs = 0;
  /** A fatal error that the process has reported. `settle` then ends the process. */
  fatal: FatalError | undefined;
  /** The disk errors injected since the process started. If there are any, it is allowed to exit. */
  diskErrors = 0;
  /** How many consecutive runs of the process saw disk errors. */
  failedLives = 0;
  /** Multiplies the settings' mean sync duration. */
  syncFactor = 1;
  /** A scenario's duration of each sync, in place of the drawn one. */
  scriptedSyncMs: (() => number) | undefined;
  /** Flags that a scenario adds to every start. */
  flags: Partial<ServerConfig> = {};
  /** World time until which no sync ends. */
  hungUntilMs = 0;
  /** Called for every disk operation. Returns the error to inject, if any. */
  diskFault: ((operation: SimOperation) => 'EIO' | 'ENOSPC' | undefined) | undefined;
  readonly logger: MemberLogger;
  readonly #world: NodeWorld;
  readonly #diskDraw: Draw;
  #backend: MemoryBackend | undefined;
  /** A durable copy of the store that came with a leader's snapshot. It replaces the backend once the WAL records that snapshot. */
  #staged: DiskImage['staged'];
  #replaced = false;
  /** Opens the next instance in this process. Undefined under a supervisor, which starts the node again instead. */
  #reopen: ((previous: RunningInstance) => void) | undefined;
  /** Tells the current instance's scheduler of a backlog of new connections. */
  acceptCrowd = (): void => {};

  constructor(index: number, world: NodeWorld) {
    const { seed, settings, scheduler } = world;
    this.#world = world;
    this.logger = this.#logger();
    this.index = index;
    this.name = `m${index}`;
    this.url = addressOf(index);
    const draw = new Draw(seed, 'node', index);
    this.clock = new SimClock(
      scheduler,
      1 + settings.clockDrift * draw.between(-1, 1),
      ageOf(world),
      settings.turnMs,
    );
    this.#diskDraw = new Draw(seed, 'disk', index);
    this.disk = this.#emptyDisk();
  }

  #emptyDisk(): SimDisk {
    const disk = new SimDisk({
      random: this.#diskDraw.random,
      clock: this.clock,
      latencyMs: () => this.#syncMs(),
      cacheLatencyMs: () => this.#cacheMs(),
    });
    disk.fault = (operation) => this.#onOperation(operation);
    disk.onFull = () => this.diskErrors++;
    disk.onCrash = () => this.#world.unsettled();
    return disk;
  }

  /** Erases all stored data, so that whatever starts on the machine next is a new member. */
  wipe(): void {
    assert(this.state === 'down', 'the process has ended');
    this.disk = this.#emptyDisk();
    this.isRotten = false;
    this.forgetStore();
  }

  /** Discards the store. It is not on the simulated disk, so removing its directory does not remove it. */
  forgetStore(): void {
    this.#backend = undefined;
    this.#staged = undefined;
    this.memberId = 0n;
  }

  /** What `wipe` would discard. */
  image(): DiskImage {
    return { disk: this.disk, backend: this.#backend, staged: this.#staged };
  }

  /** Puts back what this machine had earlier. */
  mount({ disk, backend, staged }: DiskImage): void {
    this.wipe();
    this.disk = disk;
    this.#backend = backend;
    this.#staged = staged;
  }

  get paths(): DataPaths {
    return dataPaths('/data', this.flags.walDir);
  }

  get isUp(): boolean {
    return this.state === 'up' && this.member !== undefined && !this.disk.crashed;
  }

  /** The backend of the current or last member. */
  get backend(): MemoryBackend | undefined {
    return this.#backend;
  }

  start(overrides: Partial<ServerConfig> = {}, supervision?: Supervision) {
    assert(this.state === 'down', 'a process starts once');
    const { settings, seed, initialCluster } = this.#world;
    const { joining } = this;
    if (this.disk.stat('/data') !== undefined && this.disk.stat(this.paths.walDir) === undefined)
      coverageMark('a start finds a data directory without a WAL');
    this.state = 'starting';
    this.starts++;
    this.hasNamedDamage = false;
    this.fatal = undefined;
    this.heard.clear();
    this.diskErrors = 0;
    const life = this.clock.life;
    const current = (): boolean => life === this.clock.life;
    const { config: flags, sizes } = processSettings(seed, settings, this.index, this.starts);
    const config: ServerConfig = {
      ...flags,
      witnessUrl: this.#world.witness?.urlFor(this),
      ...this.flags,
      name: this.name,
      initialAdvertisePeerUrls: [this.url],
      advertiseClientUrls: [this.url.replace('2380', '2379')],
      initialCluster: joining === undefined ? initialCluster : joining(),
      initialClusterState: joining === undefined ? 'new' : 'existing',
      ...overrides,
    };
    const metrics = createMetrics();
    metrics.memberObserver.applied = () => {
      if (current() && !this.disk.crashed) this.#world.applied(this);
    };
    metrics.bindQueues = (heldBack) => {
      this.heldBack = heldBack;
    };
    metrics.survivorsFound = (urls) => {
      if (current()) this.survivors = urls;
    };
    this.survivors = undefined;
    this.timing = config;
    const logger = { ...this.logger, named: () => logger };
    const platform = simPlatform(this.#world, this, sizes, supervision?.askStanding);
    const state = supervision?.state ?? new LifecycleState(logger);
    const shared = createShared({ logger, platform, metrics, state, requestObserver: undefined });
    const events: InstanceEvents = {
      signal: (supervision ?? new AbortController()).signal,
      onReplaced: () => {
        if (!current()) return;
        this.#replaced = true;
        this.#world.unsettled();
      },
      onFatal: (error) => {
        if (!current() || this.disk.crashed) return;
        this.fatal = error;
        this.#world.unsettled();
      },
    };
    let origin = config.origin ?? RESTART;
    const failed = (error: unknown): void => {
      if (!current() || this.disk.crashed) return;
      const isBlank = error instanceof UnusableData && error.trouble === 'blank';
      if (!isBlank || supervision !== undefined) this.#end(error);
      else
        findSimPlace(this.#world, this, config, error, logger).then((found = RESTART) => {
          origin = found;
          if (current() && !this.disk.crashed) open(undefined);
        }, failed);
    };
    const open = (previous: RunningInstance | undefined): void => {
      let opened: Member | undefined;
      const isSlow = (): boolean => settings.idleWatches > 0 && opened?.isReplaced === true;
      const clock = withSlowTurns(this.clock, isSlow);
      this.acceptCrowd = () => acceptConnections(clock, CROWD_CONNECTIONS);
      const parts = {
        ...shared,
        config: { ...config, origin },
        platform: { ...platform, clock },
      };
      RunningInstance.open(parts, events, previous).then((instance) => {
        if (!current()) return;
        const { member } = instance;
        opened = member;
        instance.serve(events.signal).catch(events.onFatal);
        this.instance = instance;
        this.member = this.lastMember = member;
        slowDownSlicedWrites(member, this.clock);
        this.memberId = member.memberId;
        this.state = 'up';
        this.upSinceMs = this.clock.worldMs;
        this.#world.started(this);
      }, failed);
    };
    this.#reopen = supervision === undefined ? open : undefined;
    open(undefined);
  }

  /**
   * Creates the store's directory if --wal-dir is set, because a start then looks for it to tell whether the data directory is
   * mounted.
   */
  markStore(): void {
    if (this.flags.walDir) makeDirectoryDurable(this.disk, this.paths.backendDir);
  }

  /** The store as the last process left it. */
  openBackend(_path: string, options: BackendOptions): MemoryBackend {
    const { settings, log } = this.#world;
    const given: MemoryBackendOptions = { ...options, commitDurationMs: settings.backendCommitDurationMs };
    this.markStore();
    this.#backend = this.#backend === undefined ? new MemoryBackend(given) : this.#backend.crash(given);
    if (this.#staged !== undefined) this.#backend = this.#settleStaged(this.#backend, given);
    const draw = new Draw(this.#world.seed, `page cache of ${this.name}`);
    if (draw.chance(COLD_STORE_SHARE)) {
      new SimulatedPages(this.#backend, this.clock, (finish) =>
        this.clock.setTimer(draw.exponential(MEAN_FETCH_MS), finish),
      ).evict(Number.POSITIVE_INFINITY);
    }
    if (settings.partialRemovals)
      limitRemovals(
        this.#backend,
        this.clock,
        new Draw(this.#world.seed, `removals of ${this.name}`, this.life),
      );
    keepFigures(this.#backend, this.clock);
    log.attach(this.#backend, this.name);
    return this.#backend;
  }

  /** Acts on a power loss, a fatal error or a pending snapshot installation. To be called between events. */
  settle(): void {
    if (this.disk.crashed && this.state !== 'down') {
      this.#world.trace(this.name, 'lost power');
      this.#reset();
    } else if (this.fatal !== undefined && this.state !== 'down') this.#end(this.fatal);
    else if (this.#replaced) {
      this.#replaced = false;
      if (this.#reopen === undefined) this.stop();
      else this.#replace(this.#reopen);
    }
  }

  get needsSettling(): boolean {
    return this.fatal !== undefined || this.disk.crashed || this.#replaced;
  }

  /** Stores the copy of the store that comes with a leader's snapshot. This must happen before Raft gets the snapshot message. */
  stage(index: number, store: MemoryBackend): void {
    this.#staged = { index, store };
  }

  /**
   * Chooses the store to start with, as a real start does: the staged one if the WAL records a snapshot that is ahead of the
   * present one.
   */
  #settleStaged(present: MemoryBackend, options: MemoryBackendOptions): MemoryBackend {
    const staged = this.#staged;
    const { walDir, snapDir } = this.paths;
    const marks = Wal.exists(this.disk, walDir) ? Wal.validSnapshotEntries(this.disk, walDir) : [];
    const named = new Snapshotter(this.disk, snapDir, { clock: this.clock }).loadNewest(marks);
    const index = named?.metadata.index ?? 0;
    // Clear it only now: power may be lost while the snapshots are read, and the staged store must survive that, as it would on disk.
    this.#staged = undefined;
    if (staged === undefined || appliedIndexOf(present) >= index) return present;
    assert(staged.index === index, 'the store that came is that of the snapshot');
    assert(appliedIndexOf(staged.store) === index, 'the store that came stands at the snapshot');
    this.#world.trace(this.name, `takes the store of the snapshot at ${index}`);
    return staged.store.crash(options);
  }

  /** Loses power now. */
  losePower(): void {
    this.disk.crash();
    this.settle();
  }

  /** Ends the process as SIGKILL does. */
  kill(): void {
    if (this.state === 'down') return;
    if (!this.disk.crashed) this.#world.connectionsBroke(this);
    this.#reset();
    this.disk.endProcess();
  }

  /** Stops gracefully; `down` once it has. */
  stop(): void {
    this.#stopInstance('stop', () => this.kill());
  }

  /** As the product's supervisor does: the client ports stay open, and hold calls and streams for the next instance. */
  #replace(reopen: (previous: RunningInstance) => void): void {
    this.#stopInstance('retire', (previous) => {
      this.#world.connectionsBroke(this);
      this.#forgetMember();
      this.state = 'starting';
      this.heard.clear();
      this.#world.retired?.(this);
      reopen(previous);
    });
  }

  #stopInstance(how: 'stop' | 'retire', stopped: (instance: RunningInstance) => void): void {
    if (!this.isUp) return;
    this.state = 'stopping';
    const { life } = this;
    const instance = this.instance as RunningInstance;
    instance[how]().then(
      () => {
        if (life !== this.life) return;
        if (this.disk.crashed) this.kill();
        else stopped(instance);
      },
      (error: unknown) => {
        if (life === this.life && !this.disk.crashed) this.#end(error);
      },
    );
  }

  /** What a power loss leaves of the disk is decided now. */
  reboot(loss: SimLoss): void {
    assert(this.state === 'down', 'the process has ended');
    this.disk.reboot(loss);
  }

  #end(error: unknown): void {
    this.kill();
    this.#world.ended(this, error);
  }

  #reset(): void {
    this.clock.kill();
    this.state = 'down';
    this.router = undefined;
    this.#forgetMember();
    this.fatal = undefined;
    this.#replaced = false;
    this.failedLives = this.diskErrors > 0 ? this.failedLives + 1 : 0;
    this.#world.wentDown(this);
  }

  #forgetMember(): void {
    this.life++;
    this.instance = undefined;
    this.member = undefined;
    this.receiver = undefined;
    this.announcesRestore = false;
  }

  #syncMs(): number {
    const { syncMeanMs } = this.#world.settings;
    const mean = Math.max(syncMeanMs, this.syncFactor > 1 ? 1 : 0) * this.syncFactor;
    const hungMs = Math.max(0, this.hungUntilMs - this.clock.worldMs);
    if (this.scriptedSyncMs !== undefined) return hungMs + this.scriptedSyncMs();
    return hungMs + (mean === 0 ? 0 : Math.min(this.#diskDraw.exponential(mean), MAX_SYNC_MS));
  }

  /** A hung disk may block a write too, as a frozen file system does. */
  #cacheMs(): number {
    const hungMs = this.hungUntilMs - this.clock.worldMs;
    return hungMs > 0 && this.#diskDraw.whole(0, 1) === 0 ? hungMs : 0;
  }

  #onOperation(operation: SimOperation): { code: 'EIO' | 'ENOSPC'; writtenBytes: number } | undefined {
    if (!operation.background && operation.kind === 'dataSync') {
      const durationMs = this.#syncMs();
      if (durationMs > 0) this.clock.consume(durationMs);
    }
    const code = this.diskFault?.(operation);
    if (code === undefined) return undefined;
    this.diskErrors++;
    return { code, writtenBytes: this.#diskDraw.whole(0, 2048) };
  }

  #logger(): MemberLogger {
    const line = (level: string) => (message: string, fields?: Readonly<Record<string, unknown>>) => {
      if (level === 'warn' && fields?.['path'] !== undefined && fields['offset'] !== undefined)
        this.hasNamedDamage = true;
      this.#world.trace(
        this.name,
        `${level} ${message}${fields === undefined ? '' : ` ${fieldsText(fields)}`}`,
      );
    };
    return { debug() {}, info: line('info'), warn: line('warn'), error: line('error') };
  }
}

const SLOW_TURN_MS = 50;
const CROWD_CONNECTIONS = 20;

/** Accepts one connection in each turn of the event loop, as libuv does. */
function acceptConnections(clock: Clock, count: number): void {
  if (count > 1) clock.defer(() => acceptConnections(clock, count - 1));
  schedulerOf(clock).pacer.accepted();
}

/**
 * Slows the event loop's turns while `isSlow`. Work takes no virtual time, so the deferred work of a replaced instance would
 * otherwise end long before its successor serves.
 */
function withSlowTurns(clock: SimClock, isSlow: () => boolean): Clock {
  return {
    nowMs: () => clock.nowMs(),
    idleMs: () => clock.nowMs(),
    wallMs: () => clock.wallMs(),
    setTimer: (delayMs, fn) => clock.setTimer(delayMs, fn),
    defer: (fn) => void (isSlow() ? clock.setTimer(SLOW_TURN_MS, fn) : clock.defer(fn)),
  };
}

/**
 * Limits each batch of a compaction's removals at random. The LMDB backend likewise accepts only as many as fit its commit and
 * its disk, which it measures in the background.
 */
function limitRemovals(backend: Backend, clock: SimClock, draw: Draw): void {
  backend.removalAllowance = () => draw.pick([0, 1, 2, 10, Number.POSITIVE_INFINITY]);
  backend.prepareRemovals = (done) => clock.setTimer(draw.exponential(MEAN_FETCH_MS), done);
}

/** The virtual time that a write applied in several steps takes. It is longer than a time slice of the apply loop. */
const SLICED_WRITE_MS = 20;

/** Makes a write that is applied in several steps take time. Work takes no virtual time by itself, so it would never be interrupted. */
function slowDownSlicedWrites({ kv }: Member, clock: SimClock): void {
  const begin = kv.beginSlicedWrite.bind(kv);
  kv.beginSlicedWrite = () => {
    clock.consume(SLICED_WRITE_MS);
    return begin();
  };
}

/** Even on a slow disk, a sync ends within this time. */
const MAX_SYNC_MS = 10_000;

function appliedIndexOf(backend: MemoryBackend): number {
  const value = backend.get('meta', Buffer.from('consistent_index', 'latin1'));
  return value === undefined ? 0 : Number(Buffer.from(value).readBigUInt64BE());
}

function fieldsText(fields: Readonly<Record<string, unknown>>): string {
  return JSON.stringify(fields, (_key, value: unknown) =>
    typeof value === 'bigint' ? value.toString(16) : value,
  );
}
