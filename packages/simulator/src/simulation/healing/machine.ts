// A machine whose process is the product's `Supervisor`, under a service manager that restarts it. The member that the process starts
// is a `SimNode`, which may end and start again while the process lives.

import { AssertionError, type FatalError } from '@quorate/base';
import type { MemberLogger } from '@quorate/server';
import type { ServerConfig } from '@quorate/server/internal';
import {
  type DataPaths,
  forcesNewCluster,
  type Instance,
  type InstanceEvents,
  LifecycleState,
  type Member,
  type MemberOrigin,
  type Reception,
  recordForce,
  recoverMember,
  type Standing,
  Supervisor,
  SurveyRoute,
} from '@quorate/server/internal';
import { Draw } from '../draw.ts';
import { SimClock } from '../sim-clock.ts';
import { SimNode } from '../sim-node.ts';
import { SimHealNetwork } from './heal-network.ts';
import type { HealWorld } from './heal-world.ts';
import type { Lineage } from './lineage.ts';
import type { StartFlags } from './runbooks/site.ts';

/** The restart delay in a runbook. It is long because members often refuse to start there, and each attempt costs time. */
const UNIT_RESTART_MS = 5000;

/** One instance, from the supervisor's call of `open` until its member has ended. */
interface Attempt {
  readonly origin: MemberOrigin | undefined;
  opened(): void;
  ready(): void;
  replaced(): void;
  failed(error: unknown): void;
}

const SELF_HEAL: ServerConfig['selfHeal'] = {
  credentials: { caFile: '', certFile: '', keyFile: '', user: '', password: '' },
  whenRemoved: 'wait',
};

export class Machine {
  readonly node: SimNode;
  /** The clock of the process. */
  readonly clock: SimClock;
  /** The log that its data belongs to. */
  lineage: Lineage | undefined;
  /** Set while the process waits without a member. */
  reception: Reception | undefined;
  /** Whether the service manager restarts it. */
  isEnabled = false;
  isRunning = false;
  isServing = false;
  /** Its --name. */
  name: string;
  /** Its data contradicts what the others have acknowledged. */
  mustNotServe = false;
  /** Its --initial-advertise-peer-urls. Nothing responds at its other addresses. */
  url: string;
  /** Settings for its next starts, until the cluster has healed. */
  flags: Partial<ServerConfig> = {};
  /** In a runbook, reads the flags for the next start, like a systemd unit. `unit` holds those of the running process. */
  readUnit: (() => StartFlags) | undefined;
  unit: StartFlags | undefined;
  state: LifecycleState | undefined;
  hasClients = true;
  /** What the process last waited for or exited with. */
  lastWords = '';
  /** When a process last exited by itself. */
  exitedAtMs = Number.NEGATIVE_INFINITY;
  /** Its warnings, each with its reason. */
  readonly warnings: string[] = [];
  /** Its --initial-cluster-state is `existing`. */
  wasAdded = false;
  readonly #world: HealWorld;
  #forces = false;
  #attempt: Attempt | undefined;
  #processes = 0;

  constructor(index: number, world: HealWorld) {
    this.#world = world;
    this.node = new SimNode(index, world);
    this.name = this.node.name;
    this.url = this.node.url;
    this.clock = new SimClock(world.scheduler, 1);
  }

  get paths(): DataPaths {
    return this.node.paths;
  }

  get foundedWith(): readonly string[] {
    return this.#attempt?.origin?.foundedWith ?? [];
  }

  /** Whether the member's own member list has this machine's URL for it. True if the list lacks the member. */
  isListedHere({ membership, memberId }: Member): boolean {
    return membership.member(memberId)?.peerURLs.includes(this.url) !== false;
  }

  enable(): void {
    this.isEnabled = true;
    this.#boot();
  }

  disable(): void {
    this.isEnabled = false;
    this.kill();
  }

  /** Ends the process, as SIGKILL or a loss of power does. */
  kill(): void {
    const { node } = this;
    if (!this.isRunning) return;
    this.isRunning = this.isServing = false;
    this.#attempt = this.reception = undefined;
    this.clock.kill();
    if (node.disk.crashed) node.settle();
    else if (node.state === 'down') node.disk.endProcess();
    else node.kill();
    if (node.disk.crashed) node.reboot(this.#world.draw.pick(['lose-all', 'keep-all', 'random']));
    node.disk.crashAt = 0;
    const delayMs = this.unit === undefined ? 50 + this.#world.draw.exponential(500) : UNIT_RESTART_MS;
    this.#world.scheduler.after(delayMs, () => this.#boot());
  }

  /** `etcdutl recover` on the stopped machine. */
  async recover(): Promise<void> {
    const { node } = this;
    const { disk, clock, logger } = node;
    const openBackend = node.openBackend.bind(node);
    const options = { disk, clock, logger, random: this.#world.draw.random, dataDir: '/data', openBackend };
    await recoverMember({ ...options, walDir: this.paths.walDir, walSegmentBytes: 4096, bumpRevision: 1000 });
  }

  memberStarted(): void {
    const attempt = this.#attempt;
    attempt?.opened();
    this.node.member?.onReady(() => {
      if (this.mustNotServe) this.#world.report('wrong-side-serves', `${this.name} serves clients`);
      this.isServing = true;
      attempt?.ready();
    });
  }

  memberFailed(error: unknown): void {
    const attempt = this.#attempt;
    this.#attempt = undefined;
    attempt?.failed(error);
  }

  /** Unless a failure is reported next, the member has ended to install a snapshot. */
  memberWentDown(): void {
    const attempt = this.#attempt;
    this.isServing = false;
    this.clock.defer(() => {
      if (attempt !== undefined && attempt === this.#attempt) attempt.replaced();
    });
  }

  #boot(): void {
    if (this.isRunning || !this.isEnabled) return;
    const { node, clock, paths } = this;
    const world = this.#world;
    const { life } = clock;
    const exit = (error: unknown): void => {
      if (clock.life !== life || node.disk.crashed) return;
      this.lastWords = (error as Error).message;
      this.exitedAtMs = world.scheduler.nowMs;
      world.trace(node.name, `exited: ${this.lastWords}`);
      if (error instanceof AssertionError) world.report('assertion', String(error.stack));
      world.incidents?.exited(this);
      this.kill();
    };
    this.isRunning = true;
    this.unit = this.readUnit?.();
    const { selfHeal } = world.settings;
    if (this.unit !== undefined) {
      const { name, initialCluster, state: initialClusterState, forceNewCluster } = this.unit;
      this.name = name;
      this.flags = { initialCluster, initialClusterState };
      this.#forces = forcesNewCluster(node.disk, paths, node.logger, { forceNewCluster, selfHeal });
    }
    const state = new LifecycleState({ info: (message, fields) => node.logger.info(message, fields) });
    this.state = state;
    const mayFound = this.unit?.state !== 'existing' && !this.wasAdded;
    const parts = {
      mayReplace: selfHeal,
      state,
      name: this.name,
      peerURLs: [this.url],
      mayFound,
      paths,
      disk: node.disk,
      clock,
      random: new Draw(world.seed, `healer ${node.name}`, this.#processes++).random,
      logger: this.#logger(),
      network: new SimHealNetwork(world, this),
      identifyDirectory: () => String(world.volumeOf(node.disk)),
      archiveHoldsData: async () => world.incidents?.archiveHoldsData === true,
    };
    new Supervisor({
      state,
      route: new SurveyRoute(parts, 'wait'),
      host: { open: ({ origin }, events, replaced) => this.#open(origin, events, replaced !== undefined) },
      onFatal: exit,
    })
      .run()
      .catch(exit);
  }

  #open(origin: MemberOrigin | undefined, events: InstanceEvents, isRestart: boolean): Promise<Instance> {
    const { node } = this;
    if (origin?.identity !== undefined && !isRestart) {
      this.lineage = this.#world.incidents?.identified(this, origin.identity);
      node.forgetStore();
    }
    let endWait: (isReady: boolean) => void = () => {};
    const served = new Promise<boolean>((resolve) => {
      endWait = resolve;
    });
    return new Promise((resolve, reject) => {
      let isOpen = false;
      const attempt: Attempt = {
        origin,
        opened: () => {
          isOpen = true;
          if (this.#forces) recordForce(node.disk, this.paths, node.logger);
          this.#forces = false;
          const instance = node.instance!;
          const { member } = instance;
          resolve({
            member,
            wasDialledBy: (id) =>
              this.#world.machines.some((one) => one.node.isUp && one.node.memberId === id) &&
              this.isListedHere(member),
            changePeerUrls: (peerURLs) => instance.changePeerUrls(peerURLs),
            serve: (signal) => {
              signal.addEventListener('abort', () => endWait(false));
              return signal.aborted ? Promise.resolve(false) : served;
            },
            stop: async () => {
              if (this.#attempt !== attempt) return;
              this.#attempt = undefined;
              node.kill();
            },
          });
        },
        ready: () => endWait(true),
        replaced: () => {
          endWait(false);
          events.onReplaced();
        },
        failed: (error) => (isOpen ? events.onFatal(error as FatalError) : reject(error)),
      };
      this.#attempt = attempt;
      node.start(
        {
          origin,
          name: this.name,
          initialAdvertisePeerUrls: [this.url],
          forceNewCluster: this.#forces,
          selfHeal: this.#world.settings.selfHeal ? SELF_HEAL : undefined,
          ...this.flags,
        },
        { signal: events.signal, state: this.state!, askStanding: (urls) => this.#askStanding(urls) },
      );
    });
  }

  #askStanding(urls: readonly string[]): Promise<Standing> {
    const { clock } = this.node;
    const { life } = clock;
    const network = new SimHealNetwork(this.#world, this);
    // If the member has ended meanwhile, the promise never settles, so that none of its code runs again.
    return new Promise((resolve) =>
      network.ask(urls).then((standing) => clock.life === life && resolve(standing)),
    );
  }

  #logger(): MemberLogger {
    const { logger } = this.node;
    const line: MemberLogger['info'] = (message, fields) => {
      logger.info(message, fields);
      if (typeof fields?.['reason'] === 'string') this.lastWords = fields['reason'];
      else this.#world.troubles.stepped(this);
    };
    const warn: MemberLogger['warn'] = (message, fields) => {
      line(message, fields);
      this.warnings.push(`${message} ${fields?.['reason'] ?? ''}`);
      if (fields?.['reason'] !== undefined) this.#world.incidents?.waits(this);
    };
    return { debug() {}, info: line, warn, error: line };
  }
}
