// The v3 side of a migration. Every transaction also writes an empty journal key, so a key is an unmodified copy if and only if
// its mod revision equals that of a journal key. This holds after a crash at any point, with no local state.
import { isUtf8 } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { errors, StringSet } from '@quorate/base';
import { type CallSettings, type EtcdClient, prefixRange } from '@quorate/client';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  type KeyValue,
  PutRequest,
  RequestOp,
} from '@quorate/proto';
import type { Expiry, SourceKey } from './source.ts';

export interface Change {
  readonly path: string;
  /** Undefined deletes the key. */
  readonly source: SourceKey | undefined;
  /** The key must still have this mod revision; 0 if it must be absent. */
  readonly modRevision: number;
}

/** v2 hides names that start with an underscore, so no listed v2 key can collide with this path. */
export const JOURNAL_PATH = '/_v2-to-v3/';
const PAGE_KEYS = 500;
const BATCH_BYTES = 512 * 1024;

export class Destination {
  readonly #client: EtcdClient;
  readonly #prefix: string;
  readonly #settings: CallSettings;
  readonly #leases = new WeakMap<Expiry, Promise<bigint>>();
  /** Revisions of this run's transactions. */
  readonly written = new Set<number>();
  /** Paths whose values exceed the cluster's request size limit. */
  readonly tooLarge = new StringSet();

  constructor(client: EtcdClient, prefix: string, settings: CallSettings) {
    this.#client = client;
    this.#prefix = prefix;
    this.#settings = settings;
  }

  /** The keys whose paths start with `start`. */
  async *read(start: string): AsyncGenerator<readonly [path: string, kv: KeyValue]> {
    for (let range = prefixRange(this.#prefix + start); ;) {
      const { kvs, more } = await this.#client.kv.range({ ...range, limit: PAGE_KEYS }, this.#settings);
      for (const kv of kvs)
        if (isUtf8(kv.key)) yield [Buffer.from(kv.key).toString().slice(this.#prefix.length), kv];
      if (!more) return;
      range = { ...range, key: Buffer.concat([kvs.at(-1)!.key, Buffer.of(0)]) };
    }
  }

  async readJournal(): Promise<Set<number>> {
    const revisions = new Set<number>();
    for await (const [, { modRevision }] of this.read(JOURNAL_PATH)) revisions.add(modRevision);
    return revisions;
  }

  async deleteJournal(): Promise<void> {
    await this.#client.kv.deletePrefix(this.#prefix + JOURNAL_PATH, this.#settings);
  }

  async leaseDeadlineMs(lease: bigint): Promise<number> {
    const { TTL } = await this.#client.lease.timeToLive(lease, false, this.#settings);
    return performance.now() + 1000 * TTL;
  }

  /** Skips a change whose key was written meanwhile; the next comparison finds it. */
  async apply(changes: readonly Change[], maxTxnOps: number): Promise<void> {
    let batch: Change[] = [];
    let bytes = 0;
    for (const [index, change] of changes.entries()) {
      batch.push(change);
      bytes += 2 * change.path.length + (change.source?.value.length ?? 0);
      if (batch.length < maxTxnOps - 1 && bytes < BATCH_BYTES && index < changes.length - 1) continue;
      // One key that cannot be written must not hold back the rest of its batch.
      if (!(await this.#commit(batch)) && batch.length > 1)
        for (const single of batch) await this.#commit([single]);
      [batch, bytes] = [[], 0];
    }
  }

  #key(path: string): Buffer {
    return Buffer.from(this.#prefix + path);
  }

  #lease(expiry: Expiry): Promise<bigint> {
    const ttlSeconds = Math.max(1, Math.ceil((expiry.deadlineMs - performance.now()) / 1000));
    const lease =
      this.#leases.get(expiry) ??
      this.#client.lease.grant(ttlSeconds, 0n, this.#settings).then(({ ID }) => ID);
    this.#leases.set(expiry, lease);
    return lease;
  }

  async #operation({ path, source }: Change): Promise<RequestOp> {
    const key = this.#key(path);
    if (source === undefined)
      return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
    const lease = source.expiry === undefined ? 0n : await this.#lease(source.expiry);
    return RequestOp.create({ requestPut: PutRequest.create({ key, value: source.value, lease }) });
  }

  async #commit(batch: readonly Change[]): Promise<boolean> {
    const compare = batch.map(({ path, modRevision }) =>
      Compare.create({
        key: this.#key(path),
        target: CompareTarget.MOD,
        result: CompareResult.EQUAL,
        modRevision,
      }),
    );
    const success = await Promise.all(batch.map((change) => this.#operation(change)));
    success.push(
      RequestOp.create({ requestPut: PutRequest.create({ key: this.#key(JOURNAL_PATH + randomUUID()) }) }),
    );
    try {
      const { succeeded, header } = await this.#client.kv.txn({ compare, success }, this.#settings);
      if (succeeded) this.written.add(header!.revision);
      return succeeded;
    } catch (error) {
      const { message } = error as Error;
      if (message === errors.leaseNotFound.message) return false;
      if (message !== errors.requestTooLarge.message && !message.includes('larger than max')) throw error;
      if (batch.length === 1) this.tooLarge.add(batch[0]!.path);
      return false;
    }
  }
}
