// The state that watch coalescing keeps. A watcher is a client's watch; a feed is a watch on the member.
import type { ExactWatchCreateRequest, WatchResponse } from '@quorate/proto';

/** What the hub needs of a client's watch stream. */
export interface WatchClient {
  /** The client has too much unread data to be sent more. */
  readonly congested: boolean;
  /** The member has accepted at least one of its watchers. */
  readonly isWatching: boolean;
  /** Watchers that have no feed until the client has read its data. */
  readonly suspended: Set<Watcher>;
  /** Delivers the member's response to the create request. Returns whether the watcher now exists. */
  confirm(watcher: Watcher, response: WatchResponse): boolean;
  /** Delivers a response that was encoded without a watch ID. */
  deliver(watcher: Watcher, body: Uint8Array): void;
  /** Delivers the last response of a watcher. */
  cancel(watcher: Watcher, response: WatchResponse): void;
  /** Delivers the response to a progress request. */
  progress(response: WatchResponse): void;
  end(code: number, message: string): void;
}

export interface Watcher {
  readonly client: WatchClient;
  readonly request: ExactWatchCreateRequest;
  /** Equal for watchers that select the same events. */
  readonly selector: string;
  /** The client's watch ID; undefined until the member has accepted the watcher. */
  id: bigint | undefined;
  /** `id` as an encoded field of WatchResponse. */
  idField: Uint8Array;
  /** Every event before this revision was delivered or not requested. Never less than `feed.nextRevision`. */
  nextRevision: number;
  feed: Feed | undefined;
}

export interface Feed {
  readonly selector: string;
  /** The request of its first watcher. */
  readonly request: Watcher['request'];
  readonly watchers: Set<Watcher>;
  /** The member's watch ID; undefined until it has responded to the create request. */
  id: number | undefined;
  /** The member will still send every event from this revision on. */
  nextRevision: number;
}
