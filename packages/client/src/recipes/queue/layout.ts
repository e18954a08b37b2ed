/**
 * The keys of a work queue, under `name/`.
 * - `jobs/ID` holds the value of a job that is ready or running. IDs sort by the producer's clock; see `job-id.ts`.
 * - `claims/ID` exists under the consumer's lease while it has the job.
 * - `deliveries/ID` counts deliveries in its version.
 * - `pushed/ID` outlives a request that pushes jobs for a short time, so that a resent request cannot enqueue them twice.
 * - `ids/NAME` holds the ID of the job to which its producer gave this name.
 * - `delayed/DUE/ID` holds the value of a job that waits until DUE, in Unix milliseconds. Claiming it moves it to `jobs/`.
 * - `dead/ID` holds a line of JSON about the last failure, followed by the value.
 * - `idle/LEASE` is a semaphore's queue of the clients that wait for a job.
 *
 * Until it is acknowledged, a job is in exactly one of `jobs/`, `delayed/` and `dead/`.
 * The server's `prefix-quota/queue-reserve.ts` recognizes the consumers' writes by these names.
 */
import { type Compare, CompareResult, CompareTarget, type MessageInit, type RequestOp } from '@quorate/proto';
import { hasKind, hasReason } from '../../connection/request-error.ts';
import type { Scope } from '../../keyspace/scope.ts';
import { nameIn } from './job-id.ts';

export type QueueScope = Scope<unknown, never>;

export function keyIn(
  scope: QueueScope,
  folder: 'jobs' | 'claims' | 'deliveries' | 'pushed' | 'dead' | 'ids',
  id: string,
): Buffer {
  return scope.key(`${folder}/${id}`);
}

export function delayedKey(scope: QueueScope, id: string, dueMs: number): Buffer {
  return scope.key(`delayed/${String(dueMs).padStart(15, '0')}/${id}`);
}

export const dueAfter = (delayMs: number): number => Math.ceil(Date.now() + delayMs);

export const deletion = (key: Uint8Array): MessageInit<RequestOp> => ({ requestDeleteRange: { key } });

/** Deletes what a job has besides its value and its claim, when it leaves the queue for good. */
export function traces(scope: QueueScope, id: string): MessageInit<RequestOp>[] {
  const name = nameIn(id);
  const counter = deletion(keyIn(scope, 'deliveries', id));
  return name === undefined ? [counter] : [counter, deletion(keyIn(scope, 'ids', name))];
}

export const isTooLarge = (error: unknown): boolean =>
  hasReason(error, 'requestTooLarge') || hasKind(error, 'tooLarge');

/** `dueMs` is 0 outside `delayed/`. */
export function parseKey(
  scope: QueueScope,
  key: Uint8Array,
): { readonly folder: string; readonly id: string; readonly dueMs: number } {
  const [folder = '', ...rest] = scope.relative(key).split('/');
  const dueMs = folder === 'delayed' ? Number(rest.shift()) : 0;
  return { folder, id: rest.join('/'), dueMs };
}

/** False for the keys of a queue that is nested in one of this queue's folders, such as `name/jobs`. */
export function isJobId(id: string): boolean {
  return id !== '' && !id.includes('/');
}

export function exists(key: Uint8Array): MessageInit<Compare> {
  return { key, target: CompareTarget.VERSION, result: CompareResult.GREATER, version: 0 };
}

/** Decodes now and throws on access, so that an invalid job can still be acknowledged or discarded. */
export function lazyValue<T>(scope: Scope<T, never>, bytes: Uint8Array, key: Uint8Array): Promise<() => T> {
  return scope.codec.decode(bytes, key).then(
    (decoded) => () => decoded,
    (error: unknown) => (): T => {
      throw error;
    },
  );
}
