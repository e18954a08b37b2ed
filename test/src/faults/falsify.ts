// Makes one member's store differ from the others'.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { seededRandom, systemClock } from '@quorate/base';
import { LmdbBackend, openMvccStore } from '@quorate/storage';
import type { TestMember } from '../harness/cluster.ts';

/** The key-value store of a member. */
export function storeOf(member: TestMember): string {
  return join(member.dataDir, 'member', 'snap', 'db.lmdb');
}

/** Writes a value that no log entry contains to the store of a stopped member. */
export async function falsify(member: TestMember, key: string, value: string): Promise<void> {
  const failures: Error[] = [];
  const onError = (error: Error): void => void failures.push(error);
  const backend = new LmdbBackend({ directory: storeOf(member), clock: systemClock, onError });
  const leases = { attach: () => {}, detach: () => {} };
  const store = await openMvccStore({
    backend,
    clock: systemClock,
    random: seededRandom(1),
    leases,
    onError,
  });
  const write = store.beginWrite();
  write.put(Buffer.from(key), Buffer.from(value), 0n, false);
  write.end();
  store.close();
  await backend.close();
  assert.deepEqual(failures, []);
}

/** Drops a revision that has been overwritten. The digest covers only live keys, so finding this takes a hash. */
export async function falsifyHistory(member: TestMember): Promise<void> {
  const backend = new LmdbBackend({ directory: storeOf(member), clock: systemClock, onError: assert.fail });
  backend.deleteRevision(2, 0, false);
  await backend.close();
}
