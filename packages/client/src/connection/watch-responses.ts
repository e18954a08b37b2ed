/** What a response means for one watch. */
import { errors, GrpcCode } from '@quorate/base';
import { EventType, type WatchResponse } from '@quorate/proto';
import { GrpcError } from '@quorate/wire';
import { notify, type Watch } from './watch.ts';
import { advance } from './watch-position.ts';

/** Applies the response that confirms a watch, the first time or on a later stream. */
export function recordCreation(watch: Watch, response: WatchResponse): void {
  const { header } = response;
  watch.watchId = response.watchId;
  if (watch.nextRevision === 0) watch.nextRevision = (header?.revision ?? 0) + 1;
  if (header !== undefined) {
    // A watch that starts in the past has not seen the member's revision yet.
    const revision = Math.min(header.revision, watch.nextRevision - 1);
    watch.position = advance(watch.position, { clusterId: header.clusterId, revision });
  }
  setStale(watch, false);
  if (watch.created) return;
  watch.created = true;
  notify(watch, watch.options.onCreated, response);
}

/** Moves the watch's resume revision and position past a response. */
export function recordProgress(watch: Watch, { header, events, fragment, canceled }: WatchResponse): void {
  if (canceled) return;
  const last = events.at(-1)?.kv;
  // More of the last revision may come with the next fragment: a break before that repeats the whole revision.
  if (last !== undefined) watch.nextRevision = last.modRevision + (fragment ? 0 : 1);
  else if (header !== undefined) watch.nextRevision = Math.max(watch.nextRevision, header.revision + 1);
  if (header === undefined) return;
  // Only a put that is the last event can serve the rollback check, because a transaction can put a key and delete it in a nested
  // one.
  const put = events.at(-1)?.type === EventType.PUT && !fragment ? last : undefined;
  const revision = last?.modRevision ?? header.revision;
  watch.position = advance(watch.position, { clusterId: header.clusterId, revision }, put);
}

export function setStale(watch: Watch, isStale: boolean): void {
  if (watch.stale === isStale || watch.done) return;
  watch.stale = isStale;
  notify(watch, watch.options.onStale, isStale);
}

/** Why the server canceled a watch, in the words of etcd's client. */
export function reasonOf({ compactRevision, cancelReason }: WatchResponse): GrpcError {
  if (compactRevision !== 0) return new GrpcError(errors.compacted.code, errors.compacted.message);
  if (cancelReason !== '') return new GrpcError(GrpcCode.FailedPrecondition, cancelReason);
  return new GrpcError(errors.futureRevision.code, errors.futureRevision.message);
}
