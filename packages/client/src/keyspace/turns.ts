/**
 * Serializes a client's updates of one key, which would otherwise conflict with each other. This only saves requests:
 * the transaction's conditions keep an update correct, so it is always safe to run one out of turn.
 */
import { StringMap } from '@quorate/base';
import { onAbort } from '../common/abort.ts';
import { MAX_TURN_MS } from '../common/limits.ts';
import { isTransient } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';

/** For each client and stored key (in hex) with a running update, the functions that start the waiting updates. */
const linesByClient = new WeakMap<Services, Map<string, Set<() => void>>>();

export async function inTurn<Result>(
  client: Services,
  key: Buffer,
  signal: AbortSignal | undefined,
  update: () => Promise<Result>,
): Promise<Result> {
  const lines = linesByClient.get(client) ?? new StringMap<Set<() => void>>();
  linesByClient.set(client, lines);
  const id = key.toString('hex');
  const line = lines.get(id) ?? new Set();
  if (!lines.has(id)) lines.set(id, line);
  else if (!(await waitInLine(line, signal))) return update();

  let hasTurn = true;
  const passOn = (): void => {
    if (!hasTurn) return;
    hasTurn = false;
    const [next] = line;
    if (next !== undefined) next();
    else if (lines.get(id) === line) lines.delete(id);
  };
  // Pass the turn on after a time limit, because the callback may itself wait for an update of this key.
  const timer = setTimeout(passOn, MAX_TURN_MS);
  try {
    return await update();
  } catch (error) {
    // In an outage, start all waiting updates at once, or they would time out one after the other.
    if (isTransient(error) && signal?.aborted !== true) for (const start of line) start();
    throw error;
  } finally {
    clearTimeout(timer);
    passOn();
  }
}

/** False if the signal aborts first. */
function waitInLine(line: Set<() => void>, signal: AbortSignal | undefined): Promise<boolean> {
  return new Promise((resolve) => {
    const start = (): void => {
      line.delete(start);
      unsubscribe();
      resolve(true);
    };
    line.add(start);
    const unsubscribe = onAbort([signal], () => {
      line.delete(start);
      resolve(false);
    });
  });
}
