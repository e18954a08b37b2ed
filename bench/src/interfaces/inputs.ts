// The stores on which the interfaces are timed.
import { seededRandom } from '@quorate/base';
import { type EtcdClient, prefixEnd } from '@quorate/client';

/** Six bytes, so that the base64 of every key starts with the base64 of this. */
export const PREFIX = '/data/';
export const FOLDER_KEYS = 10_000;
export const FIRST_FOLDER = `${PREFIX}000/`;
const TXN_KEYS = 100;
const TXN_BYTES = 1_000_000;
const WRITERS = 8;
const DISTINCT_VALUES = 16;

export interface Input {
  readonly id: 'small' | '1kb' | 'tenfold' | 'tiny' | 'large' | 'history';
  readonly keys: number;
  readonly valueBytes: number;
}

export const inputs: readonly Input[] = [
  { id: 'small', keys: 100, valueBytes: 100 },
  { id: '1kb', keys: 100_000, valueBytes: 1000 },
  { id: 'tenfold', keys: 1_000_000, valueBytes: 1000 },
  { id: 'tiny', keys: 100_000, valueBytes: 8 },
  { id: 'large', keys: 40, valueBytes: 1_000_000 },
  { id: 'history', keys: 20_000, valueBytes: 256 },
];

export function describeInput({ id, keys, valueBytes }: Input): string {
  const history = ', written four times and compacted after the second; a quarter is then deleted';
  return `${keys} keys with values of ${valueBytes} bytes${id === 'history' ? history : ''}`;
}

/** What a complete output must contain. */
export interface Contents {
  readonly keys: number;
  readonly valueBytes: number;
  readonly revision: number;
  /** The first revision that can be watched, and the number of events from there on. */
  readonly firstRevision: number;
  readonly events: number;
}

export function keyAt(index: number): string {
  const digits = String(index).padStart(7, '0');
  return `${PREFIX}${digits.slice(0, 3)}/${digits.slice(3)}`;
}

/** Calls `work` for each index below `count`, with `width` calls in flight. */
export async function inParallel(
  count: number,
  width: number,
  work: (index: number) => PromiseLike<unknown>,
): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: width }, worker));
}

/** @returns the revision after the last put */
async function putAll({ kv }: EtcdClient, { keys, valueBytes }: Input): Promise<number> {
  const random = seededRandom(1);
  const values = Array.from({ length: DISTINCT_VALUES }, () =>
    Buffer.alloc(valueBytes).map(() => 'a'.charCodeAt(0) + random.nextBelow(26)),
  );
  const batch = Math.min(TXN_KEYS, Math.floor(TXN_BYTES / valueBytes));
  const put = (index: number) => ({
    requestPut: { key: Buffer.from(keyAt(index)), value: values[index % DISTINCT_VALUES] as Uint8Array },
  });
  let revision = 0;
  await inParallel(keys / batch, WRITERS, async (at) => {
    const { header } = await kv.txn({
      success: Array.from({ length: batch }, (_, n) => put(at * batch + n)),
    });
    revision = Math.max(revision, header?.revision ?? 0);
  });
  return revision;
}

export async function fill(client: EtcdClient, input: Input): Promise<Contents> {
  const { keys, valueBytes } = input;
  const filled = await putAll(client, input);
  if (input.id !== 'history') return { keys, valueBytes, revision: filled, firstRevision: 1, events: keys };
  const compacted = await putAll(client, input);
  await putAll(client, input);
  const rewritten = await putAll(client, input);
  await client.kv.compact({ revision: compacted, physical: true });
  const lastQuarter = { key: Buffer.from(keyAt(keys * 0.75)), rangeEnd: prefixEnd(Buffer.from(PREFIX)) };
  const { deleted } = await client.kv.deleteRange(lastQuarter);
  const events = 2 * keys + deleted;
  return { keys: keys - deleted, valueBytes, revision: rewritten + 1, firstRevision: compacted + 1, events };
}
