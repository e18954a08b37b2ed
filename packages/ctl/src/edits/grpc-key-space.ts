/** The keys and history of a running cluster, through the v3 client. */

import {
  type Bytes,
  type Edit,
  type KeyEvent,
  type KeyRange,
  type KeySpace,
  type Page,
  UNBOUNDED,
} from '@quorate/admin';
import {
  type CallSettings,
  CompareResult,
  CompareTarget,
  type EtcdClient,
  EventType,
  type KeyValue,
  type WatchResponse,
} from '@quorate/client';
import { HISTORY_POLL_MS } from './limits.ts';

export const toBytes = (array: Uint8Array): Bytes =>
  Buffer.from(array.buffer, array.byteOffset, array.length).toString('latin1');
const toBuffer = (bytes: Bytes): Buffer => Buffer.from(bytes, 'latin1');
const isLeased = (kv: KeyValue | undefined): boolean => (kv?.lease ?? 0n) !== 0n;

function wireRange({ start, end }: KeyRange): { key: Buffer; rangeEnd: Buffer } {
  return { key: toBuffer(start), rangeEnd: toBuffer(end === UNBOUNDED ? '\0' : end) };
}

function keyEventOf({ type, kv, prevKv }: WatchResponse['events'][number]): KeyEvent {
  const { key, modRevision, version } = kv as KeyValue;
  const kind = type === EventType.DELETE ? 'delete' : version === 1 ? 'create' : 'overwrite';
  return {
    key: toBytes(key),
    revision: modRevision,
    kind,
    isLeased: isLeased(kind === 'delete' ? prevKv : kv),
  };
}

export class GrpcKeySpace implements KeySpace {
  readonly #client: EtcdClient;
  readonly #settings: CallSettings;

  constructor(client: EtcdClient, settings: CallSettings) {
    this.#client = client;
    this.#settings = settings;
  }

  async page(range: KeyRange, revision: number, limit: number): Promise<Page> {
    const request = { ...wireRange(range), revision, limit };
    const { kvs, more, header } = await this.#client.kv.range(request, this.#settings);
    const keys = kvs.map((kv) => ({
      key: toBytes(kv.key),
      value: toBytes(kv.value),
      modRevision: kv.modRevision,
      isLeased: isLeased(kv),
    }));
    return { keys, more, currentRevision: header?.revision ?? 0 };
  }

  async clusterId(): Promise<bigint> {
    const { header } = await this.#client.cluster.memberList({}, this.#settings);
    return header?.clusterId ?? 0n;
  }

  async commit(edits: readonly Edit[]): Promise<number | undefined> {
    const compare = edits.map(({ key, before }) => ({
      key: toBuffer(key),
      target: CompareTarget.MOD,
      result: CompareResult.EQUAL,
      modRevision: before?.modRevision ?? 0,
    }));
    const success = edits.map(({ key, before, after }) =>
      after === undefined
        ? { requestDeleteRange: { key: toBuffer(key) } }
        : {
            requestPut: {
              key: toBuffer(key),
              value: toBuffer(after),
              ignoreLease: before?.isLeased ?? false,
            },
          },
    );
    const { succeeded, header } = await this.#client.kv.txn({ compare, success }, this.#settings);
    return succeeded ? header?.revision : undefined;
  }

  async events(
    range: KeyRange,
    first: number,
    last: number,
    report: (event: KeyEvent) => void,
  ): Promise<number> {
    if (first > last) return first;
    const compacted = await this.#replay(range, first, last, report);
    return compacted === undefined ? first : this.events(range, compacted + 1, last, report);
  }

  /** A watch has no end, so it is read until it reports progress. @returns the compact revision, if `first` is before it */
  #replay(
    range: KeyRange,
    first: number,
    last: number,
    report: (event: KeyEvent) => void,
  ): Promise<number | undefined> {
    const timeoutMs = this.#settings.timeoutMs || Number.POSITIVE_INFINITY;
    return new Promise((resolve, reject) => {
      let heardAtMs = performance.now();
      // etcd before 3.4.25 can report progress ahead of the events, so a second report must confirm the first.
      let reports = 0;
      const finish = (settle: () => void): void => {
        clearInterval(timer);
        watch.cancel();
        settle();
      };
      const onResponse = ({ canceled, compactRevision, events, header }: WatchResponse): void => {
        heardAtMs = performance.now();
        if (canceled) {
          finish(() => (compactRevision > 0 ? resolve(compactRevision) : reject(watch.error)));
          return;
        }
        const batch = events.map(keyEventOf);
        for (const event of batch) if (event.revision <= last) report(event);
        reports = batch.length === 0 && (header?.revision ?? 0) >= last ? reports + 1 : 0;
        if (reports === 2 || (batch.at(-1)?.revision ?? 0) >= last) finish(() => resolve(undefined));
      };
      const request = { ...wireRange(range), startRevision: first, prevKv: true };
      const watch = this.#client.watch(request, { onResponse, requireLeader: true });
      const timer = setInterval(() => {
        if (performance.now() - heardAtMs < timeoutMs) this.#client.requestProgress();
        else finish(() => reject(new Error('the member sent no history within --command-timeout')));
      }, HISTORY_POLL_MS);
    });
  }
}
