/**
 * A job is stored under an ID of the form `TIME-RANDOM.DUE`, which is never used again. DUE is in base 36, and is 0 unless the
 * job was pushed with a delay. If the producer gave the job an ID of its own, its "name", `.NAME` follows, and applications see
 * only that. Releases up to 0.10 wrote only `TIME-RANDOM`.
 */
import { randomBytes } from 'node:crypto';
import { MAX_JOB_ID_BYTES } from '../../common/limits.ts';

const STORED_ID = /^\d{17}-[0-9a-f]{16}(?:\.([0-9a-z]+)(?:\.([^/]+))?)?$/;

/** Strictly increasing, so that the jobs of one process keep their order. */
let lastMicros = -1;
/** Drawn for each millisecond, and not once, because a process may be started many times from one snapshot. */
let random = '';

export function nextId(dueMs: number, name: string | undefined): string {
  const nowMicros = Date.now() * 1000;
  if (nowMicros > lastMicros) random = randomBytes(8).toString('hex');
  lastMicros = Math.max(lastMicros + 1, nowMicros);
  const id = `${String(lastMicros).padStart(17, '0')}-${random}.${dueMs.toString(36)}`;
  return name === undefined ? id : `${id}.${name}`;
}

/** A caller's ID as a part of a key. */
export function nameOf(id: string): string {
  if (typeof id !== 'string') throw new TypeError(`a job's ID must be a string, got ${typeof id}`);
  if (id === '' || Buffer.byteLength(id) > MAX_JOB_ID_BYTES || /\p{Surrogate}/u.test(id))
    throw new RangeError(`a job's ID must be 1 to ${MAX_JOB_ID_BYTES} bytes of valid Unicode`);
  return id.replaceAll('%', '%25').replaceAll('/', '%2F');
}

export const isStoredId = (id: string): boolean => STORED_ID.test(id);

export const nameIn = (storedId: string): string | undefined => STORED_ID.exec(storedId)?.[2];

/** When the job was first due: 0 if it had no delay, and undefined if its ID does not say. */
export function firstDueMs(storedId: string): number | undefined {
  const due = STORED_ID.exec(storedId)?.[1];
  return due === undefined ? undefined : Number.parseInt(due, 36);
}

/** What `push` returned. */
export function publicId(storedId: string): string {
  return nameIn(storedId)?.replaceAll('%2F', '/').replaceAll('%25', '%') ?? storedId;
}
