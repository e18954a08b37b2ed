/** make-mirror: copies keys to another cluster, then follows their changes. */

import { setTimeout as sleep } from 'node:timers/promises';
import { GrpcCode } from '@quorate/base';
import { type EtcdClient, hasCode, prefixRange, WatchReader } from '@quorate/client';
import {
  DeleteRangeRequest,
  type Event,
  EventType,
  PutRequest,
  RequestOp,
  SortTarget,
  type WatchResponse,
} from '@quorate/proto';
import { argumentBytes } from '../../cli/argument-bytes.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import type { Flags } from '../../cli/flag-set.ts';
import { stdout } from '../../cli/output.ts';
import { askSecret } from '../../cli/stdin.ts';
import { MIRROR_BATCH, MIRROR_REPORT_MS, MIRROR_RETRY_MS, MIRROR_WAITING_BYTES } from '../../limits.ts';
import { loadTls, openClient } from '../client-factory.ts';
import { CommandContext } from '../context.ts';
import { splitCredentials } from '../credentials.ts';
import { explainError } from '../explain-error.ts';
import { mirrorBatches } from '../mirror-batches.ts';

export async function makeMirror(invocation: Invocation): Promise<void> {
  const { args, flags } = invocation;
  const [destination] = args;
  if (destination === undefined || args.length > 1)
    throw badArgs('make-mirror takes one destination argument');
  if (flags.bool('no-dest-prefix') && flags.string('dest-prefix') !== '') {
    throw badArgs('`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one');
  }
  const context = new CommandContext(invocation);
  const source = await context.client();
  const target = await openDestination(destination, flags);
  const mirror = new Mirror(source, target, flags);
  const report = setInterval(() => stdout.write(`${mirror.copied}\n`), MIRROR_REPORT_MS);
  try {
    await mirror.run();
  } catch (error) {
    throw new ExitError(ExitCode.Error, explainError(error));
  } finally {
    clearInterval(report);
    target.close();
  }
}

async function openDestination(endpoint: string, flags: Flags): Promise<EtcdClient> {
  const tls = loadTls({
    cert: flags.string('dest-cert'),
    key: flags.string('dest-key'),
    cacert: flags.string('dest-cacert'),
    serverName: '',
    insecureTransport: flags.bool('dest-insecure-transport'),
    insecureSkipVerify: false,
  });
  const credentials = await splitCredentials(flags.string('dest-user'), flags.string('dest-password'), () =>
    askSecret('Destination Password: '),
  );
  return openClient([endpoint], tls, credentials, flags);
}

class Mirror {
  /** Keys put or deleted at the destination so far. */
  copied = 0;
  readonly #source: EtcdClient;
  readonly #target: EtcdClient;
  readonly #prefix: Buffer;
  readonly #destinationPrefix: Buffer;
  readonly #maxOps: number;
  readonly #startRevision: number;
  /** The clusters that have responded at least once. If one of them becomes unavailable, it is retried indefinitely. */
  readonly #reached = new Set<EtcdClient>();

  constructor(source: EtcdClient, target: EtcdClient, flags: Flags) {
    this.#source = source;
    this.#target = target;
    this.#prefix = argumentBytes(flags.string('prefix'));
    const given = argumentBytes(flags.string('dest-prefix'));
    this.#destinationPrefix = flags.bool('no-dest-prefix') || given.length > 0 ? given : this.#prefix;
    this.#maxOps = Math.max(1, flags.int('max-txn-ops'));
    this.#startRevision = flags.int('rev');
  }

  /** Mirrors indefinitely. Rejects if mirroring cannot continue. */
  async run(): Promise<void> {
    const revision = this.#startRevision > 0 ? this.#startRevision - 1 : await this.#copyAll();
    const request = { ...prefixRange(this.#prefix), startRevision: revision + 1 };
    for await (const response of new WatchReader(this.#source, request, {
      maxBufferBytes: MIRROR_WAITING_BYTES,
    })) {
      await this.#replay(response);
    }
  }

  /** Copies everything as of one revision, which is returned. */
  async #copyAll(): Promise<number> {
    const { key: first, rangeEnd } = prefixRange(this.#prefix);
    let key = first;
    let revision = 0;
    for (;;) {
      const request = { key, rangeEnd, revision, limit: MIRROR_BATCH, sortTarget: SortTarget.KEY };
      const response = await this.#insist(this.#source, ({ kv }) => kv.range(request));
      if (revision === 0) revision = response.header?.revision ?? 0;
      const puts = response.kvs.map((kv) => this.#put(kv.key, kv.value));
      await this.#apply(puts);
      const last = response.kvs.at(-1);
      if (!response.more || last === undefined) return revision;
      key = Buffer.concat([last.key, Buffer.from([0])]);
    }
  }

  async #replay(response: WatchResponse): Promise<void> {
    // Each source revision becomes one transaction at the destination, unless it is too large for one.
    let revision = 0;
    let ops: RequestOp[] = [];
    for (const event of response.events) {
      const next = event.kv?.modRevision ?? 0;
      if (next !== revision) {
        await this.#apply(ops);
        ops = [];
      }
      revision = next;
      ops.push(this.#operation(event));
    }
    await this.#apply(ops);
  }

  #operation(event: Event): RequestOp {
    const key = event.kv?.key ?? Buffer.alloc(0);
    if (event.type === EventType.PUT) return this.#put(key, event.kv?.value ?? Buffer.alloc(0));
    return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key: this.#renamed(key) }) });
  }

  #put(key: Uint8Array, value: Uint8Array): RequestOp {
    return RequestOp.create({ requestPut: PutRequest.create({ key: this.#renamed(key), value }) });
  }

  /** The key with the source prefix replaced by the destination prefix. */
  #renamed(key: Uint8Array): Uint8Array {
    return Buffer.concat([this.#destinationPrefix, key.subarray(this.#prefix.length)]);
  }

  async #apply(ops: readonly RequestOp[]): Promise<void> {
    for (const success of mirrorBatches(ops, this.#maxOps)) {
      const put = success.length === 1 ? success[0]?.requestPut : undefined;
      await this.#insist(
        this.#target,
        ({ kv }): Promise<unknown> =>
          // Send a single put without a transaction, whose overhead could push a maximum-size value over the request limit.
          put === undefined ? kv.txn({ success }) : kv.put(put.key, put.value),
      );
      this.copied += success.length;
    }
  }

  /** Makes a call, and retries while a previously reached cluster is unavailable. All of the mirror's calls are safe to repeat. */
  async #insist<T>(client: EtcdClient, call: (client: EtcdClient) => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const answer = await call(client);
        this.#reached.add(client);
        return answer;
      } catch (error) {
        if (!this.#reached.has(client) || !hasCode(error, GrpcCode.Unavailable)) throw error;
        await sleep(MIRROR_RETRY_MS);
      }
    }
  }
}
