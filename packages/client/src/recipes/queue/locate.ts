/** Finds a job by its ID. */
import type { KeyValue } from '@quorate/proto';
import { DELAYED_SCAN_KEYS } from '../../common/limits.ts';
import { hasReason } from '../../connection/request-error.ts';
import { type RequestOptions, revisionOf } from '../../keyspace/scope.ts';
import { firstDueMs, isStoredId, nameOf } from './job-id.ts';
import { delayedKey, keyIn, parseKey, type QueueScope } from './layout.ts';

export interface Location {
  /** The job's key in `jobs/`, `delayed/` or `dead/`. */
  readonly stored: KeyValue;
  readonly isClaimed: boolean;
  /** 0 for a dead letter, which has the number in its value. */
  readonly deliveries: number;
}

/** The ID under which a job is stored. If no job has that name, it is the ID itself. */
export async function storedIdOf(scope: QueueScope, id: string, options?: RequestOptions): Promise<string> {
  const name = nameOf(id);
  const entry = await scope.client.kv.get(keyIn(scope, 'ids', name), options);
  return entry === undefined ? name : Buffer.from(entry.value).toString();
}

/** Reads at one revision. */
export async function locate(
  scope: QueueScope,
  id: string,
  options?: RequestOptions,
): Promise<Location | undefined> {
  const dueMs = firstDueMs(id);
  const keys = [
    ...(['claims', 'deliveries', 'jobs', 'dead'] as const).map((folder) => keyIn(scope, folder, id)),
    ...(dueMs ? [delayedKey(scope, id, dueMs)] : []),
  ];
  const response = await scope.client.kv.txn(
    { success: keys.map((key) => ({ requestRange: { key } })) },
    options,
  );
  const [claim, counter, ...places] = response.responses.map(({ responseRange }) => responseRange?.kvs[0]);
  let stored = places.find((place) => place !== undefined);
  // Neither a failed job's ID nor one of 0.10 tells when the job is due.
  if (stored === undefined && (counter !== undefined || (dueMs === undefined && isStoredId(id)))) {
    try {
      stored = await scanDelayed(scope, id, { ...options, revision: revisionOf(response) });
    } catch (error) {
      if (!hasReason(error, 'compacted')) throw error;
      return locate(scope, id, options);
    }
  }
  return stored && { stored, isClaimed: claim !== undefined, deliveries: counter?.version ?? 0 };
}

async function scanDelayed(
  scope: QueueScope,
  id: string,
  options: RequestOptions & { readonly revision: number },
): Promise<KeyValue | undefined> {
  for await (const { kvs } of scope.pages('delayed/', {
    ...options,
    keysOnly: true,
    pageSize: DELAYED_SCAN_KEYS,
  })) {
    const key = kvs.find((kv) => parseKey(scope, kv.key).id === id)?.key;
    if (key !== undefined)
      return (await scope.client.kv.range({ key, revision: options.revision }, options)).kvs[0];
  }
  return undefined;
}
