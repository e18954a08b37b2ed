// --self-heal: starts a member on its data, or on a new identity if it has none or loses it. See heal/DESIGN.md.
import { type FatalError, hex64, nodeDisk, systemClock, systemRandom } from '@quorate/base';
import { archiveHoldsData } from '../archive/holds-data.ts';
import { deleteJoinRecord } from '../bootstrap/join-record.ts';
import type { SelfHealSettings } from '../config/join-settings.ts';
import type { MemberOrigin, UnusableData } from '../contracts/healing.ts';
import { dataPaths } from '../datadir/data-dir.ts';
import { findPlace } from '../heal/find-place.ts';
import { MAX_HEALS } from '../heal/limits.ts';
import { asUnusable, hasData } from '../heal/local-data.ts';
import type { HealParts } from '../heal/parts.ts';
import { promote } from '../heal/promote.ts';
import { memberTls } from '../tls/tls.ts';
import { RealHealNetwork } from './heal-network.ts';
import type { StartOptions } from './join.ts';
import type { EmbeddedServer } from './server.ts';

type Start = (options: StartOptions) => Promise<EmbeddedServer>;

const RESTART: MemberOrigin = { identity: undefined, foundedWith: [] };

/** Resolves when the member serves clients and votes. @throws FatalError (rejects) */
export async function startHealing(
  options: StartOptions,
  settings: SelfHealSettings,
  start: Start,
): Promise<EmbeddedServer> {
  const { config, logger, signal } = options;
  const network = new RealHealNetwork(config, settings.credentials, await memberTls(config, logger), logger);
  const server = new HealingServer(options, settings, network, start);
  const cancel = (): void => server.ending.abort(signal?.reason);
  if (signal?.aborted) cancel();
  signal?.addEventListener('abort', cancel);
  try {
    await server.bringUp(undefined);
    return server;
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}

class HealingServer implements EmbeddedServer {
  /** Aborted when the whole server is to stop. */
  readonly ending = new AbortController();
  readonly #options: StartOptions;
  readonly #settings: SelfHealSettings;
  readonly #network: RealHealNetwork;
  readonly #start: Start;
  readonly #parts: HealParts;
  /** The server that was started last. It has stopped while `#healing` is set. */
  #server: EmbeddedServer | undefined;
  #healing: Promise<void> | undefined;
  #heals = 0;
  /** Whether the member is known to have belonged to the cluster during this process's life. */
  #wasMember = false;

  constructor(options: StartOptions, settings: SelfHealSettings, network: RealHealNetwork, start: Start) {
    const { config, logger } = options;
    const { archive } = config;
    this.#options = options;
    this.#settings = settings;
    this.#network = network;
    this.#start = start;
    this.#parts = {
      name: config.name,
      peerURLs: config.initialAdvertisePeerUrls,
      mayFound: config.initialClusterState === 'new',
      paths: dataPaths(config.dataDir, config.walDir),
      disk: nodeDisk,
      clock: systemClock,
      random: systemRandom,
      logger: logger.named('server/self-heal'),
      network,
      archiveHoldsData: archive && (() => archiveHoldsData(archive.url, this.ending.signal)),
    };
  }

  get member() {
    return this.#server!.member;
  }

  get isBetweenMembers(): boolean {
    return this.#healing !== undefined || this.#server!.isBetweenMembers;
  }

  async stop(): Promise<void> {
    this.ending.abort();
    await this.#healing;
    await this.#server?.stop();
  }

  /** @param failure what has stopped the previous member */
  async bringUp(failure: unknown): Promise<void> {
    const parts = this.#parts;
    try {
      for (;;) {
        const unusable = failure === undefined ? undefined : await this.#healable(failure);
        const restarts = unusable === undefined && hasData(parts.disk, parts.paths);
        const origin = restarts ? RESTART : await findPlace(parts, unusable, this.ending.signal);
        this.#wasMember ||= !restarts;
        try {
          return await this.#run(origin);
        } catch (error) {
          this.ending.signal.throwIfAborted();
          failure = error;
        }
      }
    } finally {
      this.#network.close();
    }
  }

  /** @throws the failure (rejects), unless a new identity is the remedy */
  async #healable(failure: unknown): Promise<UnusableData> {
    const unusable = asUnusable(failure);
    if (unusable === undefined || ++this.#heals > MAX_HEALS) throw failure;
    if (unusable.trouble !== 'removed' || !this.#wasMember) return unusable;
    // An operator has removed the running member. Joining again would undo that, and so would a supervisor's restart.
    if (this.#settings.whenRemoved === 'wait') await this.#idle();
    throw failure;
  }

  /** Serves the probes until the server stops. */
  async #idle(): Promise<void> {
    const { signal } = this.ending;
    this.#parts.logger.warn('self-heal: this member was removed; stop it, or restart it to join again');
    const close = await this.#network.listen({
      standing: () => ({ kind: 'waiting', token: '', founds: undefined }),
      dialled: () => {},
    });
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
    close();
    signal.throwIfAborted();
  }

  async #run(origin: MemberOrigin): Promise<void> {
    const { config, logger } = this.#options;
    const failure = new AbortController();
    const cancel = (): void => failure.abort(this.ending.signal.reason);
    const callers = new Set<string>();
    let isUp = false;
    this.ending.signal.throwIfAborted();
    this.ending.signal.addEventListener('abort', cancel);
    try {
      const server = await this.#start({
        config: { ...config, origin, initialClusterState: origin.identity?.founding ? 'new' : 'existing' },
        logger,
        signal: failure.signal,
        onPeerStream: (from) => isUp || callers.add(from),
        onFatal: (error) => (isUp ? this.#failed(error) : failure.abort(error)),
      });
      this.#server = server;
      this.#wasMember = true;
      // This has taken over any unfinished --join, so a later --join must not discard the data.
      deleteJoinRecord(this.#parts.paths);
      try {
        const learner = {
          get member() {
            return server.member;
          },
          wasDialledBy: (id: bigint) => callers.has(hex64(id)),
        };
        await promote(this.#parts, learner, failure.signal);
        failure.signal.throwIfAborted();
      } catch (error) {
        await server.stop();
        throw error;
      }
      isUp = true;
    } finally {
      this.ending.signal.removeEventListener('abort', cancel);
    }
  }

  #failed(error: FatalError): void {
    const { onFatal } = this.#options;
    if (this.#healing !== undefined) return;
    if (asUnusable(error) === undefined || this.ending.signal.aborted) {
      onFatal(error);
      return;
    }
    this.#healing = this.#server!.stop()
      .then(() => this.bringUp(error))
      .then(
        () => {
          this.#healing = undefined;
        },
        (cause: FatalError) => {
          if (!this.ending.signal.aborted) onFatal(cause);
        },
      );
  }
}
