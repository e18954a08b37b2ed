// A raw watch stream, and everything that it has received.
import { services, WatchCreateRequest, WatchRequest, WatchResponse } from '@quorate/proto';
import type { ClientStream, GrpcChannel } from '@quorate/wire';
import { sleep } from '../../harness/cluster.ts';
import { ON_THEIR_WAY_MS, TIMEOUT_MS } from './differences.ts';
import { plain } from './plain.ts';

const UNKNOWN_ID = 1234;

/** The messages for one watch, regardless of how its events were grouped into responses. */
interface Told {
  readonly told: unknown[];
  lastRevision: number;
  isFragment: boolean;
}

/** Waits for a condition, for at most `TIMEOUT_MS`. Anything still missing then shows in the comparison. */
async function until(isSo: () => boolean): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!isSo() && performance.now() < deadline) await sleep(2);
}

export class WatchStream {
  readonly #stream: ClientStream;
  readonly #created: unknown[] = [];
  /** The store's revision when the watches were created. */
  #revision = 0;
  /** The IDs of the watches that the server has created and not ended. */
  readonly #open = new Set<number>();
  readonly #watches = new Map<number, Told>();
  #hasProgress = false;
  #beginsLater = false;

  constructor(channel: GrpcChannel) {
    this.#stream = channel.stream(services.Watch.Watch.path);
    this.#stream.onMessage = (message) => this.#take(WatchResponse.decode(Buffer.from(message)));
    this.#stream.onEnd = (status) => this.#created.push({ code: status.code, message: status.message });
  }

  /** Requests all the watches at once, and waits for each response. */
  async create(creates: readonly Partial<WatchCreateRequest>[]): Promise<void> {
    for (const create of creates) this.#send({ createRequest: WatchCreateRequest.create(create) });
    await until(() => this.#created.length >= creates.length);
    this.#beginsLater = creates.some(({ startRevision = 0 }) => startRevision > this.#revision);
  }

  /** Waits until both streams have received the same messages. */
  static async settle(one: WatchStream, other: WatchStream): Promise<void> {
    await sleep(ON_THEIR_WAY_MS);
    await until(() => JSON.stringify(one.told()) === JSON.stringify(other.told()));
  }

  /** Requests progress, cancels every watch and one that does not exist, and waits for the responses. */
  async end(): Promise<void> {
    // Newer etcd sends no progress response while a watch's start revision is still in the future.
    if (!this.#beginsLater) {
      this.#send({ progressRequest: {} });
      await until(() => this.#hasProgress);
    }
    for (const watchId of [UNKNOWN_ID, ...this.#open]) this.#send({ cancelRequest: { watchId } });
    await until(() => this.#open.size === 0);
    this.#stream.onEnd = undefined;
    this.#stream.cancel();
  }

  /** Everything so far. */
  told(): unknown {
    return [this.#created, [...this.#watches].sort(([one], [other]) => one - other)];
  }

  #send(request: Partial<WatchRequest>): void {
    this.#stream.send(WatchRequest.encode(WatchRequest.create(request)));
  }

  #take(response: WatchResponse): void {
    const { watchId, events, created, canceled, fragment } = response;
    if (created) {
      this.#revision = response.header?.revision ?? 0;
      this.#created.push(plain(response));
      if (!canceled) this.#open.add(watchId);
      return;
    }
    if (canceled) this.#open.delete(watchId);
    if (watchId === -1) this.#hasProgress = true;
    let watch = this.#watches.get(watchId);
    if (watch === undefined) {
      watch = { told: [], lastRevision: 0, isFragment: false };
      this.#watches.set(watchId, watch);
    }
    if (events.length === 0) {
      watch.told.push(plain(response));
      return;
    }
    // Clients resume after the last revision that they saw, so a revision must not span responses, unless they are fragments.
    const isSplit = !watch.isFragment && events[0]?.kv?.modRevision === watch.lastRevision;
    if (isSplit) watch.told.push('the rest of a revision');
    watch.told.push(...events.map(plain));
    watch.lastRevision = events.at(-1)?.kv?.modRevision ?? 0;
    watch.isFragment = fragment;
  }
}
