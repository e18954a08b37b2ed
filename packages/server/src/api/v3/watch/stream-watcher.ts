// The state that a Watch stream keeps for each watcher.

import { keyFromLatin1, latin1Key } from '@quorate/base';
import { type ExactWatchCreateRequest, ExactWatchResponse, FilterType } from '@quorate/proto';
import type { Watcher, WatchQuery } from '@quorate/storage';
import { maxNameBytes } from '../../../member/admission/caller-names.ts';
import type { KeyRange } from '../../dispatch/completion.ts';
import type { WatchedRange } from './watch-access.ts';

const Option = { noPut: 1, noDelete: 2, fragment: 4, progressNotify: 8 } as const;

export class StreamWatcher implements WatchedRange {
  readonly key: string;
  readonly rangeEnd: string;
  /** The encoded `watch_id` field as a latin-1 string, which takes a quarter of the heap that a buffer does. */
  readonly idField: string;
  readonly #options: number;
  /** Nothing was sent since the last progress interval, so a notification is due at the next. */
  progressDue = true;
  /** A client that lost the stream would resume this watch at this revision, or at the next. */
  resumeRevision = 0;
  watcher: Watcher | undefined;

  constructor(idField: string, request: ExactWatchCreateRequest, { watchedKey, watchedEnd }: Watcher) {
    this.key = watchedKey ?? (latin1Key(request.key) || '\0');
    this.rangeEnd = watchedEnd ?? latin1Key(request.rangeEnd);
    this.idField = idField;
    this.#options =
      (request.filters.includes(FilterType.NOPUT) ? Option.noPut : 0) |
      (request.filters.includes(FilterType.NODELETE) ? Option.noDelete : 0) |
      (request.fragment ? Option.fragment : 0) |
      (request.progressNotify ? Option.progressNotify : 0);
  }

  get id(): bigint {
    return ExactWatchResponse.decode(keyFromLatin1(this.idField)).watchId;
  }

  get noPut(): boolean {
    return (this.#options & Option.noPut) !== 0;
  }

  get noDelete(): boolean {
    return (this.#options & Option.noDelete) !== 0;
  }

  get fragment(): boolean {
    return (this.#options & Option.fragment) !== 0;
  }

  get progressNotify(): boolean {
    return (this.#options & Option.progressNotify) !== 0;
  }

  /** The query for the events that this watcher has not received yet. */
  get remainder(): WatchQuery {
    const { noPut, noDelete } = this;
    const { nextRevision: startRevision, prevKv } = this.watcher as Watcher;
    return {
      key: keyFromLatin1(this.key),
      rangeEnd: keyFromLatin1(this.rangeEnd),
      startRevision,
      noPut,
      noDelete,
      prevKv,
    };
  }

  /** Truncated, for activity reports. */
  get range(): KeyRange {
    const start = (key: string): Uint8Array => keyFromLatin1(key.slice(0, maxNameBytes));
    return { key: start(this.key), rangeEnd: start(this.rangeEnd) };
  }
}
