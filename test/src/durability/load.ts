// Mixed v2 and v3 load that runs until the server goes away.

import { Agent, request as httpRequest } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { GrpcCode, systemClock } from '@quorate/base';
import {
  CompactionRequest,
  DefragmentRequest,
  PutRequest,
  PutResponse,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '@quorate/proto';
import { connectGrpc, type GrpcChannel, GrpcError } from '@quorate/wire';
import { random } from '../harness/random.ts';
import type { Ledger } from './ledger.ts';

const KEYS_PER_CLIENT = 5;
/** The parent of all keys that the v2 clients write. */
export const V2_KEYS = '/v2/keys/durable';

let serial = 0;

/** Numbers the writes of the whole process, so that values are never used twice. */
function nextValue(): string {
  return `value-${serial++}`;
}

/** Writes the same value to some keys at once. */
async function putAll(
  channel: GrpcChannel,
  keys: readonly string[],
  value: string,
  ledger: Ledger,
): Promise<void> {
  const write = ledger.begin(keys, value);
  const bytes = Buffer.from(value);
  const success = keys.map((key) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), value: bytes }) }),
  );
  const answer = await channel.unary(
    '/etcdserverpb.KV/Txn',
    TxnRequest.encode(TxnRequest.create({ success })),
  );
  ledger.acknowledge(write, TxnResponse.decode(answer).header?.revision ?? 0);
}

/** The store cuts these values into pieces, some in leaves and some in pages of their own. */
const LARGE = { every: 17, bytes: 10_500 };

async function v3Client(
  channel: GrpcChannel,
  client: number,
  ledger: Ledger,
  stopped: () => boolean,
): Promise<void> {
  for (let turn = 0; !stopped(); turn++) {
    const value = nextValue().padEnd(turn % LARGE.every === 0 ? LARGE.bytes : 0, '.');
    if (turn % 4 === 3) {
      await putAll(channel, [`pair/${client}/a`, `pair/${client}/b`], value, ledger);
    } else {
      const key = `key/${client}/${turn % KEYS_PER_CLIENT}`;
      const write = ledger.begin([key], value);
      const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) });
      const answer = await channel.unary('/etcdserverpb.KV/Put', PutRequest.encode(request));
      ledger.acknowledge(write, PutResponse.decode(answer).header?.revision ?? 0);
    }
  }
}

/** Sends one v2 request. @returns status and body */
export function v2Request(
  port: number,
  method: string,
  path: string,
  body: string,
  agent: Agent,
): Promise<{ readonly status: number; readonly body: string; readonly index: number }> {
  return new Promise((resolve, reject) => {
    const request = httpRequest(
      {
        host: '127.0.0.1',
        port,
        method,
        path,
        agent,
        headers: {
          'Content-Type': 'application/x-www-form-urlencoded',
          'Content-Length': Buffer.byteLength(body),
        },
      },
      (response) => {
        let text = '';
        response.on('data', (chunk: Buffer) => {
          text += chunk.toString();
        });
        response.on('error', reject);
        response.on('aborted', () => reject(new Error('aborted')));
        response.on('end', () =>
          resolve({
            status: response.statusCode ?? 0,
            body: text,
            index: Number(response.headers['x-etcd-index']),
          }),
        );
      },
    );
    request.on('error', reject);
    request.end(body);
  });
}

async function v2Client(port: number, client: number, ledger: Ledger, stopped: () => boolean): Promise<void> {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  try {
    for (let turn = 0; !stopped(); turn++) {
      const key = `${V2_KEYS}/${client}/${turn % KEYS_PER_CLIENT}`;
      const value = nextValue();
      const unanswered = ledger.v2Unanswered.get(key) ?? new Set();
      ledger.v2Unanswered.set(key, unanswered.add(value));
      const { status, body } = await v2Request(port, 'PUT', key, `value=${value}`, agent);
      if (status !== 200 && status !== 201) throw new Error(`v2 PUT answered ${status} ${body}`);
      const { node } = JSON.parse(body) as { node: { modifiedIndex: number } };
      ledger.v2Acknowledged.set(key, { value, index: node.modifiedIndex });
      ledger.v2Unanswered.set(key, new Set());
    }
  } finally {
    agent.destroy();
  }
}

/** The probability of maintenance under load, and the longest pause before each of its steps. */
const MAINTENANCE = 0.25;
const MAINTENANCE_PAUSE_MS = 30;
/** The probability that 4 MB are written first, mostly as overwrites, so that a compaction frees hundreds of pages at once. */
const BALLAST = 0.25;
const BALLAST_WRITES = 3;
const BALLAST_KEYS = [...'abcdefghijkl'].map((name) => `ballast/${name}`);
const BALLAST_BYTES = 110_000;

async function writeBallast(channel: GrpcChannel, ledger: Ledger): Promise<void> {
  for (let write = 0; write < BALLAST_WRITES; write++)
    await putAll(channel, BALLAST_KEYS, nextValue().padEnd(BALLAST_BYTES, '.'), ledger);
}

/** Each value has a page of its own, and there are more holes than lmdb may load of its free list. */
const FRAGMENTS = { holes: 6000, atOnce: 200, valueBytes: 3000 };

/** Writes about 50 MB, and frees every other page of them. */
export async function fragmentStore(port: number, ledger: Ledger): Promise<void> {
  const channel = connectGrpc({ host: '127.0.0.1', port }, { clock: systemClock });
  const put = (key: string): Promise<void> =>
    putAll(channel, [key], nextValue().padEnd(FRAGMENTS.valueBytes, '.'), ledger);
  try {
    for (let first = 0; first < FRAGMENTS.holes; first += FRAGMENTS.atOnce) {
      const keys = Array.from({ length: FRAGMENTS.atOnce }, (_, at) => [`kept/${first + at}`, `hole/${at}`]);
      await Promise.all(keys.flat().map(put));
    }
    await compact(channel, ledger, { revision: ledger.highestRevision, physical: true });
  } finally {
    channel.close({ force: true });
  }
}

async function compact(
  channel: GrpcChannel,
  ledger: Ledger,
  { revision = Math.floor(ledger.highestRevision * (1 - random() ** 3)), physical = random() < 0.5 } = {},
): Promise<void> {
  if (revision <= ledger.compaction.asked) return;
  ledger.compaction.asked = revision;
  const request = CompactionRequest.create({ revision, physical });
  await channel.unary('/etcdserverpb.KV/Compact', CompactionRequest.encode(request));
  ledger.compaction.acknowledged = revision;
}

async function defragment(channel: GrpcChannel, ledger: Ledger): Promise<void> {
  ledger.defragmentations.begun++;
  const request = DefragmentRequest.encode(DefragmentRequest.create());
  await channel.unary('/etcdserverpb.Maintenance/Defragment', request);
  ledger.defragmentations.ended++;
}

/** Compacts and defragments until the kill, in any order and concurrently. */
async function maintain(channel: GrpcChannel, ledger: Ledger, stopped: () => boolean): Promise<void> {
  const pause = (): Promise<void> => sleep(random() * MAINTENANCE_PAUSE_MS);
  while (!stopped()) {
    await Promise.all([
      pause().then(() => compact(channel, ledger)),
      pause().then(() => defragment(channel, ledger)),
    ]);
  }
}

function isRefusal(reason: unknown): boolean {
  return reason instanceof GrpcError && reason.code !== GrpcCode.Unavailable;
}

/**
 * A running load; `finished` resolves when every client has ended because the server went away or on `stop`, and rejects when
 * the server refused something.
 */
export interface RunningLoad {
  stop(): void;
  readonly finished: Promise<void>;
}

/** Starts clients of both APIs. A connection error ends a client, and is expected in this run. */
export async function startLoad(
  port: number,
  ledger: Ledger,
  { isMaintained = random() < MAINTENANCE } = {},
): Promise<RunningLoad> {
  let stopping = false;
  const stopped = (): boolean => stopping;
  const channels = Array.from({ length: 2 }, () =>
    connectGrpc({ host: '127.0.0.1', port }, { clock: systemClock }),
  );
  await Promise.all(channels.map((channel) => channel.ready()));
  if (isMaintained && random() < BALLAST) await writeBallast(channels[0] as GrpcChannel, ledger);
  const clients = [
    ...Array.from({ length: 16 }, (_, n) => v3Client(channels[n % 2] as GrpcChannel, n, ledger, stopped)),
    ...Array.from({ length: 4 }, (_, n) => v2Client(port, n, ledger, stopped)),
    ...(isMaintained ? [maintain(channels[0] as GrpcChannel, ledger, stopped)] : []),
  ];
  return {
    stop: () => {
      stopping = true;
    },
    finished: Promise.allSettled(clients).then((ends) => {
      for (const channel of channels) channel.close({ force: true });
      for (const end of ends)
        if (end.status === 'rejected' && isRefusal(end.reason)) throw end.reason as GrpcError;
    }),
  };
}
