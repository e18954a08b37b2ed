// One run of a member, from opening its ports to closing them. It owns everything that it opens, in this order: the archive,
// the ports, the lock on the data directory, the member, its services and the client API. The simulator runs this class too, on
// another `Platform`.

import { type DiskLock, type FatalError, hex64 } from '@quorate/base';
import { enabledFeatures } from '../../api/ops/features.ts';
import { createOpsHandler } from '../../api/ops/ops-http.ts';
import { StartPages } from '../../api/ops/start-pages.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { AnchoredDisk, anchorable, hasFiles } from '../../datadir/anchored-disk.ts';
import { type DataPaths, dataPaths, lockDataDir } from '../../datadir/data-dir.ts';
import {
  FilesLostError,
  FilesReturnedError,
  type RestartVerdict,
} from '../../datadir/evidence/restart-verdict.ts';
import type { Member } from '../../member/member.ts';
import { exportForDowngrade } from '../../peer/snapshot-files/downgrade-export.ts';
import { explainWait } from '../explain-wait.ts';
import { isJoining } from '../join/known-peers.ts';
import { MAX_CALLERS } from '../limits.ts';
import { DamageResponse } from '../resync/damage-response.ts';
import type { Instance, InstanceEvents } from '../route.ts';
import { askForCopies } from './ask-for-copies.ts';
import { reopenWithFiles } from './await-files.ts';
import { ClientApi } from './client-api.ts';
import { ClientGate } from './client-gate.ts';
import { ensureAuth, readRootPassword } from './initial-auth.ts';
import { warnAboutMembership } from './membership-warning.ts';
import { type MemberWiring, openMember } from './open-member.ts';
import type { InstanceNetwork, InstancePorts } from './platform.ts';
import { startServices } from './services.ts';
import type { InstanceParts } from './shared.ts';
import { type Archiving, prepareArchive } from './start-archive.ts';

/** How long open calls may take to end at a graceful stop. */
const CLOSE_TIMEOUT_MS = 5_000;
/** The same limit before a restart with a new store. The cluster lacks this member during the wait. */
const RESTART_CLOSE_TIMEOUT_MS = 100;

export class RunningInstance implements Instance {
  readonly #parts: InstanceParts;
  /**
   * The parts without this instance's `AnchoredDisk`. The gate outlives the instance, and would retain its member through that
   * disk.
   */
  readonly #gateParts: InstanceParts;
  readonly #events: InstanceEvents;
  readonly #paths: DataPaths;
  readonly #rootPassword: string | undefined;
  readonly #ports: InstancePorts;
  readonly #network: InstanceNetwork;
  readonly #damage: DamageResponse;
  /** Aborted when the member has failed or must restart, and so will not become ready. */
  readonly #over = new AbortController();
  /** Taken over from the previous instance if that has received a snapshot. */
  #gate: ClientGate;
  #archive: Archiving | undefined;
  #lock: DiskLock | undefined;
  #member!: Member;
  #api!: ClientApi;
  #stopServices!: () => void;
  #isReady = false;
  #isReplaced = false;
  /** The member failed while its files were absent, and restarts when they are back. */
  #awaitsFiles = false;
  #stopped: Promise<void> | undefined;

  /** @throws FatalError (rejects), with everything closed */
  static async open(
    parts: InstanceParts,
    events: InstanceEvents,
    replaced: RunningInstance | undefined,
  ): Promise<RunningInstance> {
    const instance = new RunningInstance(parts, events);
    const kept = replaced === undefined ? undefined : replaced.#gate;
    if (kept?.isHolding === true) instance.#gate = kept;
    const pages = new StartPages(parts.metrics);
    try {
      await instance.#openMember(pages, replaced);
    } catch (error) {
      await instance.#gate.close(0);
      instance.#ports.close();
      instance.#network.close();
      instance.#damage.stop();
      await instance.#release();
      throw error;
    }
    instance.#connect(pages);
    return instance;
  }

  private constructor(parts: InstanceParts, events: InstanceEvents) {
    const { config, logger, platform, state, resyncs } = parts;
    this.#events = events;
    this.#paths = dataPaths(config.dataDir, config.walDir);
    // The services write the record too, so they share the member's disk.
    const disk = anchorable(platform.disk, this.#paths);
    this.#parts = disk === platform.disk ? parts : { ...parts, platform: { ...platform, disk } };
    this.#rootPassword = readRootPassword(config.rootPasswordFile, logger);
    this.#ports = platform.createPorts(config, logger, state);
    this.#gateParts = parts;
    this.#gate = new ClientGate(parts);
    this.#network = platform.createNetwork(config, logger);
    this.#damage = new DamageResponse({
      clock: platform.clock,
      logger: logger.named('server/corruption'),
      attempts: resyncs,
      restart: config.refillCorruptMember ? () => this.#replace() : undefined,
      hasLostFiles: () => this.#member.fitness.hasLostFiles,
    });
  }

  get member(): Member {
    return this.#member;
  }

  wasDialledBy(id: bigint): boolean {
    return this.#parts.callers.has(hex64(id));
  }

  wasDialled(): boolean {
    return this.#parts.callers.size > 0;
  }

  hasLeader(): boolean {
    return this.#member.leaderId() !== 0n;
  }

  changePeerUrls(peerURLs: readonly string[]): Promise<void> {
    const member = this.#member;
    const request = { id: member.memberId, peerURLs };
    return new Promise((resolve, failed) =>
      member.propose(
        { kind: 'memberUpdate', request, raw: undefined, requester: undefined },
        { cancelled: false, done: () => resolve(), failed },
      ),
    );
  }

  async serve(signal: AbortSignal): Promise<boolean> {
    const member = this.#member;
    const ready = new Promise<void>((resolve) => member.onReady(resolve)).then(() => this.#enableAuth());
    const { config, logger, state, platform } = this.#parts;
    const endWait = explainWait(
      {
        clock: platform.clock,
        logger: logger.named('server/lifecycle'),
        state,
        peerURLs: config.initialAdvertisePeerUrls,
      },
      member,
      this.#network.links,
    );
    this.#isReady = await unlessAborted(ready, [signal, this.#over.signal]).finally(endWait);
    this.#network.expectNoStore();
    if (this.#awaitsFiles) return false;
    if (member.failure !== undefined) throw member.failure;
    if (!this.#isReady) return false;
    if (this.#gate.isClosed) {
      await this.#gate.close(0);
      this.#gate = new ClientGate(this.#gateParts);
    }
    await this.#api.listen(this.#gate);
    return true;
  }

  stop(): Promise<void> {
    return this.retire().finally(() => this.#gate.close(RESTART_CLOSE_TIMEOUT_MS));
  }

  retire(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #openMember(pages: StartPages, replaced: RunningInstance | undefined): Promise<void> {
    const { config, logger, platform, callers, state } = this.#parts;
    const network = this.#network;
    // An empty member that joins gets all its data from the leader, and the start is idle anyway, so prepare to receive a store.
    const { identity } = config.origin ?? {};
    const joins = identity !== undefined && identity.founding === undefined;
    if (joins && platform.disk.stat(this.#paths.walDir) === undefined) network.expectStore();
    if (config.archive !== undefined)
      this.#archive = prepareArchive(this.#parts, config.archive, logger.named('server/archive'));
    await this.#ports.open(
      (request, response) => {
        if (request.url?.startsWith('/raft/stream/') && callers.size < MAX_CALLERS)
          callers.add(String(request.headers['x-server-from']));
        network.handler(request, response);
      },
      pages.handler,
      { hasClientPorts: this.#gate.isHolding },
    );
    const received = replaced === undefined ? undefined : replaced.#network.stagedIndex;
    const { disk, clock } = platform;
    if (replaced === undefined || !(disk instanceof AnchoredDisk)) return this.#lockAndOpen(received);
    const judgeRestart = this.#verdictFor(replaced);
    const lostSinceMs = replaced.#member.fitness.filesLostSinceMs;
    await reopenWithFiles(
      {
        disk,
        clock,
        logger,
        state,
        paths: this.#paths,
        signal: this.#events.signal,
        probes: pages,
        lostSinceMs,
        judgeRestart,
      },
      // A failed attempt may have left the received store half installed, so the next attempt verifies the files that it finds.
      (isFirst) => this.#lockAndOpen(isFirst ? received : undefined),
    );
  }

  /** This is a separate function, because the port's handler outlives the start, and must not keep the replaced member alive. */
  #verdictFor(instance: RunningInstance): (last?: LogPosition) => Promise<RestartVerdict> {
    const { config } = this.#parts;
    const ask: InstanceNetwork['askStanding'] = (urls) => this.#network.askStanding(urls);
    return (last) => askForCopies({ member: instance.#member, config, ask }, last);
  }

  async #lockAndOpen(received: MemberWiring['received']): Promise<void> {
    this.#lock?.release();
    this.#lock = undefined;
    this.#lock = lockDataDir(this.#parts.platform.disk, this.#paths);
    this.#member = await openMember(this.#parts, {
      network: this.#network,
      damage: this.#damage,
      signal: this.#events.signal,
      received,
      onApplied: this.#archive?.onApplied,
      judgeRestart: this.#verdictFor(this),
      onReplaced: () => this.#replace(),
      onFatal: (error) => this.#fail(error),
    });
  }

  /** Connects the running member to its peers, the health pages, the metrics and its services. */
  #connect(pages: StartPages): void {
    const { config, logger, metrics, snapshots } = this.#parts;
    const [member, network] = [this.#member, this.#network];
    this.#damage.start(member);
    network.open(member, snapshots);
    void warnAboutMembership(config, member, logger.named('server/member'));
    metrics.bindMember(member, enabledFeatures(config));
    metrics.bindNetwork({
      memberId: member.memberId,
      servers: () => [...this.#ports.clientServers, ...this.#gate.ports.clientServers],
      peers: () => network.peers(),
      snapshots,
    });
    this.#api = new ClientApi(this.#parts, member);
    // Health checks are served before there is a quorum, so that they report the missing peers.
    pages.memberIsThere(
      createOpsHandler(member, {
        logger: logger.named('etcdhttp/metrics'),
        metrics: metrics.render,
        counters: metrics.health,
        lifecycle: metrics.lifecycle,
        servesClients: () => this.#api.isListening,
      }),
    );
    this.#archive?.start(member);
    this.#stopServices = startServices(this.#parts, member, network, () => this.#replace());
  }

  /** @returns false if the member stopped before --root-password-file took effect */
  async #enableAuth(): Promise<boolean> {
    if (this.#rootPassword === undefined) return true;
    const { config, platform, logger } = this.#parts;
    const place = { disk: platform.disk, paths: this.#paths, peerURLs: config.initialAdvertisePeerUrls };
    const promotesItself = config.join !== undefined || (config.selfHeal !== undefined && isJoining(place));
    await ensureAuth(this.#member, this.#rootPassword, platform.clock, logger.named('server/auth'), {
      promotesItself,
    });
    return this.#member.auth.enabled;
  }

  #replace(): void {
    this.#isReplaced = true;
    this.#over.abort();
    this.#events.onReplaced();
  }

  /** Whether the member's paths lead nowhere, although its files may return. */
  get #isVolumeAbsent(): boolean {
    const { disk } = this.#parts.platform;
    return disk instanceof AnchoredDisk && !hasFiles(this.#paths);
  }

  #fail(error: FatalError): void {
    // Restart it in this process once the files are back. If the process exited, its supervisor might restart it on the bare mount
    // point.
    if (error instanceof FilesReturnedError || (this.#isVolumeAbsent && !(error instanceof FilesLostError))) {
      // If the member is still being opened, that call throws the error instead.
      this.#awaitsFiles = this.#member !== undefined;
      if (this.#awaitsFiles) this.#replace();
      return;
    }
    if (this.#isReady && this.#damage.recoversFrom(error)) return;
    this.#over.abort();
    this.#events.onFatal(error);
  }

  async #stop(): Promise<void> {
    const { config, logger } = this.#parts;
    const member = this.#member;
    logger.info('closing etcd server', { name: config.name, 'data-dir': config.dataDir });
    this.#network.expectNoStore();
    this.#stopServices();
    this.#damage.stop();
    this.#api.close();
    const timeoutMs = this.#isReplaced ? RESTART_CLOSE_TIMEOUT_MS : CLOSE_TIMEOUT_MS;
    await Promise.all([
      this.#ports.drainClients(timeoutMs),
      member.isReplaced || this.#gate.close(timeoutMs),
    ]);
    try {
      // Peers are served until the end, because a leader transfers its leadership as it stops.
      await member.stop();
      if (!this.#isReplaced && member.failure === undefined && !member.fitness.hasLostFiles)
        await exportForDowngrade(member.membership, this.#paths, logger);
    } catch (error) {
      if (!this.#awaitsFiles && !(this.#isReplaced && this.#isVolumeAbsent)) throw error;
    } finally {
      await this.#release();
      this.#ports.close();
    }
  }

  async #release(): Promise<void> {
    await this.#archive?.close();
    this.#lock?.release();
  }
}

/** The result of `work`, or false as soon as one of the signals is aborted. */
function unlessAborted(work: Promise<boolean>, signals: readonly AbortSignal[]): Promise<boolean> {
  let giveUp: () => void = () => {};
  return new Promise<boolean>((resolve, reject) => {
    giveUp = () => resolve(false);
    work.then(resolve, reject);
    for (const signal of signals) signal.addEventListener('abort', giveUp);
    if (signals.some(({ aborted }) => aborted)) giveUp();
  }).finally(() => {
    for (const signal of signals) signal.removeEventListener('abort', giveUp);
  });
}
