// Joins a cluster through a v2 or v3 discovery registry. It checks that the cluster is not full, registers, and waits until the
// number of registered members reaches the cluster size.
import { addAbortListener, Backoff, type Clock, removeAbortListener } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import { DiscoveryFailure, RegistryUnavailable, reasons } from './failures.ts';
import { FIRST_BACKOFF_MS, MAX_BACKOFF_MS, MAX_CLUSTER_SIZE, SHORTEST_WATCH_MS } from './limits.ts';

/** A registered member. */
export interface Registration {
  /** Member id in hexadecimal, as it is registered. */
  readonly id: string;
  /** A comma-separated list of `name=url`. */
  readonly value: string;
}

/** All registered members in order of registration, and the registry's index or revision at which they were read. */
export interface Registrations {
  readonly members: readonly Registration[];
  readonly position: number;
}

/**
 * The service through which the members of a new cluster find each other. Methods reject with RegistryUnavailable for a transient
 * error, and with DiscoveryFailure for a permanent one.
 */
export interface Registry {
  /** For log lines; without credentials. */
  readonly address: string;
  /** The text of the size key. */
  size(): Promise<string>;
  list(): Promise<Registrations>;
  /** `taken` means that this ID is already registered, possibly by this member itself. */
  register(self: Registration): Promise<'registered' | 'taken'>;
  /** Resolves when the registry has changed after `position`, or when the wait times out. */
  changed(position: number): Promise<void>;
  close(): void;
}

export interface JoinOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends the retries. The registry must end its own requests. */
  readonly signal?: AbortSignal;
  /** An earlier run of this member registered and then created its log. */
  readonly resuming: boolean;
  /**
   * Whether another member still waits to found this initial cluster. It waits for every founder, so it would wait for ever for one
   * that has restarted since its registration. Members that have all lost their data wait for nobody, because each is refused.
   */
  readonly isAwaited?: (initialCluster: string) => Promise<boolean>;
}

interface Look {
  /** The first `size` registered members, or all of them if there are fewer. */
  readonly members: readonly Registration[];
  readonly size: number;
  readonly position: number;
}

/** Registers and waits for the others. @returns the initial cluster. @throws DiscoveryFailure (rejects) */
export async function joinRegistry(
  registry: Registry,
  self: Registration,
  options: JoinOptions,
): Promise<string> {
  return new Joining(registry, self, options).run();
}

/** Waits for all members without registering. @returns the initial cluster. @throws DiscoveryFailure (rejects) */
export function observeRegistry(registry: Registry, options: Omit<JoinOptions, 'resuming'>): Promise<string> {
  return new Joining(registry, undefined, { ...options, resuming: false }).run();
}

class Joining {
  readonly #registry: Registry;
  /** Undefined for an observer. */
  readonly #self: Registration | undefined;
  readonly #options: JoinOptions;
  readonly #backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS);
  #known = new Set<string>();

  constructor(registry: Registry, self: Registration | undefined, options: JoinOptions) {
    this.#registry = registry;
    this.#self = self;
    this.#options = options;
  }

  async run(): Promise<string> {
    const { logger } = this.#options;
    // Check first, so that a member does not register with a full cluster.
    await this.#retried('reading the registered members', () => this.#look());
    if (this.#self !== undefined) await this.#register(this.#self);
    for (;;) {
      const look = await this.#retried('waiting for registrations', () => this.#lookOrWait());
      if (look === undefined) continue;
      logger.info('all members have registered for discovery', {
        'discovery-url': this.#registry.address,
        'found-peers': look.members.length,
      });
      return initialCluster(look.members, look.size);
    }
  }

  async #look(): Promise<Look> {
    const size = parseSize(await this.#registry.size());
    const { members, position } = await this.#registry.list();
    const own = members.findIndex(({ id }) => id === this.#self?.id);
    const isFull = own < 0 ? members.length >= size : own >= size;
    if (isFull && this.#self !== undefined) throw new DiscoveryFailure(reasons.fullCluster);
    return { members: members.slice(0, size), size, position };
  }

  /** Retries the registration until it gets a response. An attempt whose response was lost may have succeeded. */
  async #register(self: Registration): Promise<void> {
    let mayBeOurs = this.#options.resuming;
    const answer = await this.#retried('registering this member', async () => {
      try {
        return await this.#registry.register(self);
      } catch (error) {
        mayBeOurs = true;
        throw error;
      }
    });
    if (answer === 'registered') return;
    const { members, size } = await this.#retried('reading the registered members', () => this.#look());
    if (members.some(({ id, value }) => id === self.id && value === self.value)) {
      if (mayBeOurs) return;
      if (members.length === size && (await this.#options.isAwaited?.(initialCluster(members, size)))) return;
    }
    throw new DiscoveryFailure(reasons.duplicateId);
  }

  /** @returns undefined when members are missing and something may have changed since */
  async #lookOrWait(): Promise<Look | undefined> {
    const { clock, logger } = this.#options;
    const address = this.#registry.address;
    const look = await this.#look();
    let hasNews = false;
    for (const { id } of look.members) {
      if (this.#known.has(id)) continue;
      hasNews = true;
      const who = id === this.#self?.id ? 'self' : 'peer';
      logger.info(`found ${who} from discovery server`, { 'discovery-url': address, [who]: id });
    }
    this.#known = new Set(look.members.map(({ id }) => id));
    if (look.members.length >= look.size) return look;
    if (hasNews) {
      logger.info('waiting for more members to register for discovery', {
        'discovery-url': address,
        'found-peers': look.members.length,
        'needed-peers': look.size - look.members.length,
      });
    }
    const startedMs = clock.nowMs();
    await this.#registry.changed(look.position);
    if (!hasNews && clock.nowMs() - startedMs < SHORTEST_WATCH_MS) await this.#pause(SHORTEST_WATCH_MS);
    return undefined;
  }

  async #retried<T>(step: string, attempt: () => Promise<T>): Promise<T> {
    const { logger, signal } = this.#options;
    for (;;) {
      try {
        const result = await attempt();
        this.#backoff.reset();
        return result;
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof RegistryUnavailable)) throw error;
        const backoffMs = this.#backoff.nextMs();
        logger.warn('a discovery request failed and will be retried', {
          url: this.#registry.address,
          reason: step,
          error: error.message,
          backoff: `${backoffMs / 1000}s`,
        });
        await this.#pause(backoffMs);
      }
    }
  }

  #pause(delayMs: number): Promise<void> {
    const { clock, signal } = this.#options;
    signal?.throwIfAborted();
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        removeAbortListener(signal, end);
        resolve();
      };
      const timer = clock.setTimer(delayMs, end);
      addAbortListener(signal, end);
    });
  }
}

function parseSize(text: string): number {
  const size = /^\d{1,9}$/.test(text) ? Number(text) : 0;
  if (size === 0 || size > MAX_CLUSTER_SIZE) throw new DiscoveryFailure(reasons.badSizeKey);
  return size;
}

/** Validates the registrations and joins them into one `--initial-cluster` list. */
function initialCluster(members: readonly Registration[], size: number): string {
  const text = members.map(({ value }) => value).join(',');
  let names: ReturnType<typeof parseInitialCluster>;
  try {
    names = parseInitialCluster(text);
  } catch (cause) {
    throw new DiscoveryFailure(reasons.invalidUrl, { cause });
  }
  if (names.size !== size) throw new DiscoveryFailure(reasons.duplicateName);
  const urls = [...names.values()].flat();
  if (new Set(urls).size !== urls.length) {
    throw new DiscoveryFailure(`discovery cluster ${text} has duplicate url`);
  }
  return text;
}
