// A machine whose process is the product's `Supervisor`, under a service manager that restarts it. The member that the process starts
// is a `SimNode`, which may end and start again while the process lives.
import { AssertionError, type FatalError } from '@quorate/base';
import type { Member, MemberLogger, ServerConfig } from '@quorate/server';
import {
  type DataPaths,
  dataPaths,
  HealRoute,
  type Instance,
  type InstanceEvents,
  LifecycleState,
  type MemberOrigin,
  type Reception,
  type Standing,
  Supervisor,
} from '@quorate/server/internal';
import type { SimDisk } from '../../sim-disk.ts';
import { Draw } from '../draw.ts';
import { SimClock } from '../sim-clock.ts';
import { SimNode } from '../sim-node.ts';
import { SimHealNetwork } from './heal-network.ts';
import type { HealWorld } from './heal-world.ts';
import type { Lineage } from './lineage.ts';

/** One instance, from the supervisor's call of `open` until its member has ended. */
interface Attempt {
  readonly origin: MemberOrigin;
  opened(): void;
  ready(): void;
  replaced(): void;
  failed(error: unknown): void;
}

export class Machine {
  readonly node: SimNode;
  /** The clock of the process. */
  readonly clock: SimClock;
  readonly paths: DataPaths = dataPaths('/data', undefined);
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
  hasClients = true;
  /** What the process last waited for or exited with. */
  lastWords = '';
  readonly #world: HealWorld;
  /** Each disk that it has had stands for one directory. */
  readonly #disks: SimDisk[] = [];
  #attempt: Attempt | undefined;
  #processes = 0;

  constructor(index: number, world: HealWorld) {
    this.#world = world;
    this.node = new SimNode(index, world);
    this.name = this.node.name;
    this.url = this.node.url;
    this.clock = new SimClock(world.scheduler, 1);
  }

  get foundedWith(): readonly string[] {
    return this.#attempt?.origin.foundedWith ?? [];
  }

  /** Whether the peer URL of its member leads here, as far as that member knows. */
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
    this.#world.scheduler.after(50 + this.#world.draw.exponential(500), () => this.#boot());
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
      world.trace(node.name, `exited: ${this.lastWords}`);
      if (error instanceof AssertionError) world.report('assertion', String(error.stack));
      world.incidents.exited(this);
      this.kill();
    };
    this.isRunning = true;
    if (!this.#disks.includes(node.disk)) this.#disks.push(node.disk);
    const state = new LifecycleState({ info: (message, fields) => node.logger.info(message, fields) });
    const parts = {
      state,
      name: this.name,
      peerURLs: [this.url],
      mayFound: true,
      paths,
      disk: node.disk,
      clock,
      random: new Draw(world.seed, `healer ${node.name}`, this.#processes++).random,
      logger: this.#logger(),
      network: new SimHealNetwork(world, this),
      identifyDirectory: () => `${node.name}:${this.#disks.indexOf(node.disk)}`,
      archiveHoldsData: async () => world.incidents.archiveHoldsData,
    };
    new Supervisor({
      state,
      route: new HealRoute(parts, 'wait'),
      host: { open: ({ origin }, events, replaced) => this.#open(origin!, events, replaced !== undefined) },
      onFatal: exit,
    })
      .run()
      .catch(exit);
  }

  #open(origin: MemberOrigin, events: InstanceEvents, isRestart: boolean): Promise<Instance> {
    const { node } = this;
    if (origin.identity !== undefined && !isRestart) {
      this.lineage = this.#world.incidents.identified(this, origin.identity);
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
          const instance = node.instance!;
          const { member } = instance;
          resolve({
            member,
            wasDialledBy: (id) => this.#world.nodeOf(id)?.isUp === true && this.isListedHere(member),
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
        { origin, name: this.name, initialAdvertisePeerUrls: [this.url], ...this.flags },
        { signal: events.signal, askStanding: (urls) => this.#askStanding(urls) },
      );
    });
  }

  #askStanding(urls: readonly string[]): Promise<Standing> {
    const { clock } = this.node;
    const { life } = clock;
    const network = new SimHealNetwork(this.#world, this);
    // A member that has ended goes on with nothing.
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
    return { debug() {}, info: line, warn: line, error: line };
  }
}
