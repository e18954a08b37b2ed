/**
 * The keys of a work queue, under `name/`.
 * - `jobs/ID` holds the value of a job that is ready or running. IDs sort by the producer's clock.
 * - `claims/ID` exists under the consumer's lease while it has the job.
 * - `deliveries/ID` counts deliveries in its version.
 * - `pushed/ID` outlives a push for a short time, so that a resent request cannot enqueue the job twice.
 * - `delayed/DUE/ID` holds the value of a job that waits until DUE, in Unix milliseconds. Claiming it moves it to `jobs/`.
 * - `dead/ID` holds a line of JSON about the last failure, followed by the value.
 * - `idle/LEASE` is a semaphore's queue of the clients that wait for a job.
 *
 * Until it is acknowledged, a job is in exactly one of `jobs/`, `delayed/` and `dead/`.
 * The server's `prefix-quota/queue-reserve.ts` recognizes the consumers' writes by these names.
 */
import { randomBytes } from 'node:crypto';
import { type Compare, CompareResult, CompareTarget, type MessageInit } from '@quorate/proto';
import type { Scope } from '../../keyspace/scope.ts';

export type QueueScope = Scope<unknown, never>;

/** Strictly increasing, so that the jobs of one process keep their order. */
let lastIdMicros = 0;

export function nextId(): string {
  lastIdMicros = Math.max(lastIdMicros + 1, Date.now() * 1000);
  return `${String(lastIdMicros).padStart(17, '0')}-${randomBytes(8).toString('hex')}`;
}

export function keyIn(
  scope: QueueScope,
  folder: 'jobs' | 'claims' | 'deliveries' | 'pushed' | 'dead',
  id: string,
): Buffer {
  return scope.key(`${folder}/${id}`);
}

export function delayedKey(scope: QueueScope, id: string, delayMs: number): Buffer {
  return scope.key(`delayed/${String(Math.ceil(Date.now() + delayMs)).padStart(15, '0')}/${id}`);
}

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
