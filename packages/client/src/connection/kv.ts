/** The key-value service. */
import {
  CompactionRequest,
  type CompactionResponse,
  DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyValue,
  type MessageInit,
  PutRequest,
  type PutResponse,
  RangeRequest,
  type RangeResponse,
  RangeStreamResponse,
  services,
  TxnRequest,
  type TxnResponse,
} from '@quorate/proto';
import { type Bytes, bytesOf, prefixRange, toBytes } from '../common/range.ts';
import type { Caller, CallSettings } from './caller.ts';

const { KV } = services;

export class Kv {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** The key and what it holds, or undefined. */
  async get(key: Bytes, settings?: CallSettings): Promise<KeyValue | undefined> {
    return (await this.range({ key: bytesOf('key', key) }, settings)).kvs[0];
  }

  /** Every key that begins with the prefix, in key order. */
  async getPrefix(prefix: Bytes, settings?: CallSettings): Promise<KeyValue[]> {
    return (await this.range(prefixRange(prefix), settings)).kvs;
  }

  /** Stores a value. With a lease, the key is deleted when the lease ends. */
  async put(
    key: Bytes,
    value: Bytes,
    options?: MessageInit<PutRequest>,
    settings?: CallSettings,
  ): Promise<PutResponse> {
    const request = PutRequest.from({ ...options, key: bytesOf('key', key), value: toBytes(value) });
    return this.#caller.unary(KV.Put, request, settings);
  }

  /** Deletes one key; the response tells how many there were. */
  async delete(key: Bytes, settings?: CallSettings): Promise<DeleteRangeResponse> {
    return this.deleteRange({ key: bytesOf('key', key) }, settings);
  }

  /** Deletes every key that begins with the prefix. */
  async deletePrefix(prefix: Bytes, settings?: CallSettings): Promise<DeleteRangeResponse> {
    return this.deleteRange(prefixRange(prefix), settings);
  }

  async range(request: MessageInit<RangeRequest>, settings?: CallSettings): Promise<RangeResponse> {
    return this.#caller.unary(KV.Range, RangeRequest.from(request), settings);
  }

  /** A range whose response arrives in chunks (servers from 3.7 on). */
  async *rangeStream(
    request: MessageInit<RangeRequest>,
    settings?: CallSettings,
  ): AsyncGenerator<RangeResponse> {
    const bytes = KV.RangeStream.request.encode(RangeRequest.from(request));
    for await (const message of this.#caller.read(KV.RangeStream, bytes, settings)) {
      const part = RangeStreamResponse.decode(message).rangeResponse;
      if (part !== undefined) yield part;
    }
  }

  async deleteRange(
    request: MessageInit<DeleteRangeRequest>,
    settings?: CallSettings,
  ): Promise<DeleteRangeResponse> {
    return this.#caller.unary(KV.DeleteRange, DeleteRangeRequest.from(request), settings);
  }

  /** A transaction; one that only reads is repeated after UNAVAILABLE. */
  async txn(request: MessageInit<TxnRequest>, settings?: CallSettings): Promise<TxnResponse> {
    return this.#caller.unary(KV.Txn, TxnRequest.from(request), { ...settings, repeatable: false });
  }

  async compact(
    request: MessageInit<CompactionRequest>,
    settings?: CallSettings,
  ): Promise<CompactionResponse> {
    return this.#caller.unary(KV.Compact, CompactionRequest.from(request), settings);
  }
}
