// Coalesces the watches of clients with the same `Identity`. A feed is a watch on the member. Every new watcher first gets its
// own feed, so that the member validates it, checks its permission and fixes its start revision. It then moves to an equivalent
// feed that has not passed its position.
import { GrpcCode, StringMap, systemClock, TurnBudget } from '@quorate/base';
import { ROLLED_BACK, WatchCreations } from '@quorate/client/internal';
import { type ResponseHeader, WatchRequest, WatchResponse } from '@quorate/proto';
import type { ServerStream } from '@quorate/wire';
import { COALESCE_LAG_REVISIONS, PACED_WATCH_RESPONSE_BYTES } from '../limits.ts';
import type { Namespace } from './namespace.ts';
import type { Hub, HubStream } from './shared-stream.ts';
import type { MemberCaller } from './upstream.ts';
import { WatchContinuity } from './watch-continuity.ts';
import { SharedResponse } from './watch-encoding.ts';
import { ProgressRequests } from './watch-progress.ts';
import { NO_WATCH_ID, type SessionHub, WatchSession } from './watch-session.ts';
import type { Feed, WatchClient, Watcher } from './watch-types.ts';

export interface WatchHubOptions {
  readonly namespace: Namespace;
  /** Size at which responses are split for watchers that allow fragments. */
  readonly fragmentBytes: number;
  /** Counts events that were delivered without the member sending them again. */
  readonly onCoalesced: (events: number) => void;
}

/** Shared by all hubs, because they share the event loop. */
const budget = new TurnBudget(systemClock);

export class WatchHub implements Hub, SessionHub {
  header: ResponseHeader | undefined;
  readonly #stream: HubStream;
  readonly #options: WatchHubOptions;
  readonly #clients = new Set<WatchClient>();
  readonly #progress = new ProgressRequests(() => this.#send({ progressRequest: {} }));
  readonly #continuity: WatchContinuity;
  readonly #creations = new WatchCreations<Feed>((feed, watchId) => this.#create(feed, watchId), {
    expectsOrder: false,
  });
  readonly #feeds = new Map<number, Feed>();
  /** For each selector, the feed that others merge into. */
  readonly #shared = new StringMap<Feed>();

  constructor(stream: HubStream, options: WatchHubOptions) {
    this.#stream = stream;
    this.#options = options;
    this.#continuity = new WatchContinuity(options.namespace, () => this.#advanceIdleFeeds());
  }

  /** The number of watches that the member does not have to serve, because they are coalesced. */
  get coalescedWatchers(): number {
    return [...this.#feeds.values()].reduce((sum, { watchers }) => sum + watchers.size - 1, 0);
  }

  accept(client: ServerStream): void {
    this.#clients.add(new WatchSession(client, this, this.#options.namespace));
  }

  leave(client: WatchClient): void {
    this.#clients.delete(client);
    if (this.#clients.size > 0) return;
    this.#progress.close();
    this.#continuity.stop();
    this.#stream.close();
  }

  requestProgress(client: WatchClient): void {
    this.#progress.add(client);
  }

  /** Creates feeds for watchers that have none: one for each selector and position. */
  attach(watchers: Iterable<Watcher>): void {
    const created = new StringMap<Feed>();
    for (const watcher of watchers) {
      const { selector, nextRevision, request } = watcher;
      const key = `${nextRevision}${selector}`;
      const feed = created.get(key) ?? {
        selector,
        request,
        nextRevision,
        id: undefined,
        watchers: new Set(),
      };
      created.set(key, feed);
      feed.watchers.add(watcher);
      watcher.feed = feed;
    }
    for (const feed of created.values()) this.#creations.add(feed);
  }

  detach(watcher: Watcher): void {
    const { feed } = watcher;
    watcher.feed = undefined;
    feed?.watchers.delete(watcher);
    if (feed?.watchers.size === 0) this.#remove(feed);
  }

  async prepare(member: MemberCaller): Promise<void> {
    this.#continuity.stop();
    if (await this.#continuity.isRolledBack(member)) {
      for (const client of this.#clients) if (client.isWatching) client.end(GrpcCode.OutOfRange, ROLLED_BACK);
    }
    if (this.#clients.size > 0) this.#continuity.trackProgress(member);
  }

  onOpen(): void {
    const watchers = [...this.#feeds.values(), ...this.#creations.reset()].flatMap((feed) => [
      ...feed.watchers,
    ]);
    this.#feeds.clear();
    this.#shared.clear();
    this.attach(watchers);
  }

  onError(code: number, message: string): void {
    for (const client of this.#clients) client.end(code, message);
  }

  onMessage(message: Uint8Array): void {
    const isPaced = message.length >= PACED_WATCH_RESPONSE_BYTES;
    // Copy a response that is delivered over several turns, because the decoded response has views into these bytes.
    const bytes = isPaced ? Buffer.from(message) : message;
    const response = WatchResponse.decode(this.#options.namespace.response(WatchResponse, bytes));
    const feed = response.created ? this.#creations.take(response) : this.#feeds.get(response.watchId);
    this.header = response.header;
    this.#continuity.onResponse(response);
    if (feed === undefined) {
      if (response.watchId === Number(NO_WATCH_ID) && !response.canceled) this.#progress.onResponse(response);
    } else if (response.created) this.#onCreated(feed, response);
    else if (response.canceled || response.compactRevision !== 0) this.#onCanceled(feed, response);
    else this.#deliver(this.#onEvents(feed, response, isPaced));
    if (response.created) this.#creations.sendQueued();
  }

  #create({ request, nextRevision, watchers }: Feed, watchId: number): void {
    // Progress notifications keep the position of an idle feed ahead of compaction.
    this.#send({
      createRequest: {
        ...request,
        startRevision: nextRevision,
        watchId,
        fragment: false,
        progressNotify: true,
      },
    });
    for (const { client } of watchers) this.#progress.defer(client);
  }

  #onCreated(feed: Feed, response: WatchResponse): void {
    const upcoming = (response.header?.revision ?? 0) + 1;
    feed.nextRevision ||= upcoming;
    for (const watcher of feed.watchers) {
      watcher.nextRevision ||= upcoming;
      if (!response.canceled) this.#continuity.onCreated(watcher.request.key);
      if (watcher.id === undefined) {
        if (!watcher.client.confirm(watcher, response)) this.detach(watcher);
      } else if (response.canceled) {
        // Usually the token has expired. The client authenticates again and resumes, as after a lost connection.
        watcher.client.end(
          GrpcCode.Unavailable,
          `grpcproxy: cannot resume a watch: ${response.cancelReason}`,
        );
      }
    }
    if (response.canceled) return;
    feed.id = response.watchId;
    this.#feeds.set(feed.id, feed);
    if (feed.watchers.size === 0) this.#remove(feed);
    else if (feed.nextRevision === upcoming) this.#coalesce(feed);
  }

  #onCanceled(feed: Feed, response: WatchResponse): void {
    const { compactRevision } = response;
    const unaffected: Watcher[] = [];
    for (const watcher of feed.watchers) {
      this.detach(watcher);
      const isAhead = compactRevision > feed.nextRevision && watcher.nextRevision >= compactRevision;
      if (isAhead) unaffected.push(watcher);
      else watcher.client.cancel(watcher, response);
    }
    this.attach(unaffected);
  }

  /** Delivers a response, over several turns if necessary. The member's stream is paused until every watcher has it. */
  #deliver(turns: Generator<void>, resume?: () => void): void {
    if (turns.next().done === true) return void resume?.();
    const resumeLater = resume ?? this.#stream.pause();
    budget.wait(() => this.#deliver(turns, resumeLater));
  }

  /** A response without events is a progress notification. Yields when the budget of the turn is spent. */
  *#onEvents(feed: Feed, response: WatchResponse, isPaced: boolean): Generator<void> {
    const memberRevision = response.header?.revision ?? 0;
    const nextRevision = (response.events.at(-1)?.kv?.modRevision ?? memberRevision) + 1;
    const shared = new SharedResponse(response, this.#options.fragmentBytes);
    let receivers = 0;
    for (const watcher of feed.watchers) {
      const { client } = watcher;
      if (watcher.nextRevision > nextRevision) continue;
      if (client.congested) {
        // Suspend the watcher instead of buffering its events. It later resumes from its position in the member's history.
        this.detach(watcher);
        client.suspended.add(watcher);
        continue;
      }
      for (const body of shared.messagesFor(watcher)) client.deliver(watcher, body);
      watcher.nextRevision = nextRevision;
      receivers++;
      if (!isPaced || receivers === feed.watchers.size || budget.admits()) continue;
      yield;
      // The feed was removed meanwhile. Its watchers have left, or continue from their own positions on a new stream.
      if (this.#feeds.get(response.watchId) !== feed) return;
    }
    feed.nextRevision = Math.max(feed.nextRevision, nextRevision);
    if (receivers > 1) this.#options.onCoalesced((receivers - 1) * response.events.length);
    if (receivers > 0 && feed.watchers.size > 0 && memberRevision - nextRevision < COALESCE_LAG_REVISIONS)
      this.#coalesce(feed);
  }

  /** A progress response covers only the feeds that existed when it was requested. */
  #advanceIdleFeeds(): void {
    const feeds = [...this.#feeds];
    if (feeds.length === 0) return;
    this.#progress.add({
      progress: ({ header }) => {
        const nextRevision = (header?.revision ?? 0) + 1;
        for (const [id, feed] of feeds) {
          if (this.#feeds.get(id) !== feed) continue;
          for (const each of [feed, ...feed.watchers])
            each.nextRevision = Math.max(each.nextRevision, nextRevision);
        }
      },
    });
  }

  #coalesce(feed: Feed): void {
    const target = this.#shared.get(feed.selector);
    if (target === undefined) this.#shared.set(feed.selector, feed);
    else if (target !== feed && target.nextRevision <= feed.nextRevision) {
      for (const watcher of feed.watchers) {
        watcher.feed = target;
        target.watchers.add(watcher);
      }
      this.#remove(feed);
    }
  }

  /** A feed that is still being created is removed when its ID arrives. */
  #remove(feed: Feed): void {
    if (feed.id === undefined) return;
    this.#feeds.delete(feed.id);
    if (this.#shared.get(feed.selector) === feed) this.#shared.delete(feed.selector);
    this.#send({ cancelRequest: { watchId: feed.id } });
  }

  #send(request: Partial<WatchRequest>): void {
    this.#stream.send(WatchRequest.encode(WatchRequest.create(request)));
  }
}
