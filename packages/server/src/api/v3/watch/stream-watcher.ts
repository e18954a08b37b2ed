// The state that a Watch stream keeps for each watcher.

import { keyFromLatin1, latin1Key } from '@quorate/base';
import { type ExactWatchCreateRequest, FilterType } from '@quorate/proto';
import type { Watcher, WatchQuery } from '@quorate/storage';
import { maxNameBytes } from '../../../member/admission/caller-names.ts';
import type { KeyRange } from '../../dispatch/completion.ts';
import type { WatchedRange } from './watch-access.ts';
import { watchIdField } from './watch-response.ts';

export class StreamWatcher implements WatchedRange {
  readonly id: bigint;
  readonly key: string;
  readonly rangeEnd: string;
  /** The encoded `watch_id` field. */
  readonly idField: Uint8Array;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  /** Nothing was sent since the last progress interval, so a notification is due at the next. */
  progressDue = true;
  /** A client that lost the stream would resume this watch at this revision, or at the next. */
  resumeRevision = 0;
  watcher: Watcher | undefined;

  constructor(id: bigint, request: ExactWatchCreateRequest) {
    this.id = id;
    this.key = request.key.length === 0 ? '\0' : latin1Key(request.key);
    this.rangeEnd = latin1Key(request.rangeEnd);
    this.idField = watchIdField(id);
    this.noPut = request.filters.includes(FilterType.NOPUT);
    this.noDelete = request.filters.includes(FilterType.NODELETE);
    this.fragment = request.fragment;
    this.progressNotify = request.progressNotify;
  }

  /** The query for the events that it has yet to get. */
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
