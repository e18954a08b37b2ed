// What clients can pile up on a member. Each pile adds its items one at a time, and rejects with the member's refusal.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { until } from '@quorate/base/testing';
import {
  type MessageType,
  Permission,
  PermissionType,
  RequestOp,
  services,
  WatchCreateRequest,
} from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { initialCluster, TestMember } from '../harness/member.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { command } from '../harness/tools.ts';

const { Auth, KV, Lease, Lock, Watch, Election } = services;
const TTL = 30 * 86_400;
export const TIMEOUT_MS = 60_000;
const CONNECTIONS = 16;

interface Method<Request, Response> {
  readonly path: string;
  readonly request: MessageType<Request>;
  readonly response: MessageType<Response>;
}

export async function call<Request, Response>(
  channel: GrpcChannel,
  { path, request, response }: Method<Request, Response>,
  fields: Partial<Request>,
): Promise<Response> {
  return response.decode(await channel.unary(path, request.encode(request.create(fields))));
}

/** Asserts that the member's metrics and its log both show refusals at this memory limit. */
export async function assertReported(member: TestMember, limit: string): Promise<void> {
  const page = await (await fetch(`${member.clientURL}/metrics`)).text();
  assert.match(page, new RegExp(`^quorate_memory_refusals_total\\{limit="${limit}"\\} [1-9]`, 'm'));
  await until(() => member.log.includes(`"limit":"${limit}"`), TIMEOUT_MS);
}

type Add = (number: number) => Promise<unknown>;
/** Runs once for each connection. `stop` takes a refusal that arrives after its item was counted. */
export type Pile = (channel: GrpcChannel, stop: (error: Error) => void) => Add;

export const keyOf = (number: number): Buffer => Buffer.from(`/sessions/${number}`);

function watchStream(channel: GrpcChannel, key: (number: number) => Buffer): Add {
  return watchOn(channel.stream(Watch.Watch.path), key);
}

export function watchOn(
  stream: ReturnType<GrpcChannel['stream']>,
  key: (number: number) => Buffer,
  rangeEnd: Buffer = Buffer.alloc(0),
): Add {
  const { request, response } = Watch.Watch;
  const waiting: ((refusal: string) => void)[] = [];
  stream.onMessage = (bytes) => {
    const { created, cancelReason } = response.decode(bytes);
    if (created) waiting.shift()?.(cancelReason);
  };
  stream.onEnd = ({ message }) => {
    for (const settle of waiting.splice(0)) settle(message);
  };
  return (number) =>
    new Promise<void>((resolve, reject) => {
      waiting.push((refusal) => (refusal === '' ? resolve() : reject(new Error(refusal))));
      stream.send(
        request.encode(
          request.create({ createRequest: WatchCreateRequest.create({ key: key(number), rangeEnd }) }),
        ),
      );
    });
}

const openStreams =
  (path: string, request?: Uint8Array): Pile =>
  (channel, stop) =>
  () => {
    const stream = channel.stream(path);
    stream.onEnd = ({ message }) => stop(new Error(message));
    if (request !== undefined) {
      stream.send(request);
      stream.halfClose();
    }
    return call(channel, KV.Range, { key: keyOf(0) });
  };

export const piles = {
  leases: (channel) => async (number) => {
    const { ID } = await call(channel, Lease.LeaseGrant, { TTL: TTL + number });
    await call(channel, KV.Put, { key: keyOf(number), lease: ID });
  },
  /** A hundred at a time, on lease 1. */
  keys: (channel) => (number) => {
    const puts = Array.from({ length: 100 }, (_, at) =>
      KV.Put.request.create({ key: keyOf(100 * number + at), lease: 1n }),
    );
    return call(channel, KV.Txn, { success: puts.map((requestPut) => RequestOp.create({ requestPut })) });
  },
  watchers: (channel) => watchStream(channel, keyOf),
  'watchers of one key': (channel) => watchStream(channel, () => keyOf(0)),
  'watchers of long keys': (channel) => watchStream(channel, (number) => Buffer.alloc(88_000, keyOf(number))),
  'watch streams': (channel) => (number) => watchStream(channel, keyOf)(number),
  'keep-alive streams': openStreams(Lease.LeaseKeepAlive.path),
  observers: openStreams(Election.Observe.path, Election.Observe.request.encode({ name: Buffer.from('e') })),
  'lock waiters': (channel, stop) => async (number) => {
    const { ID } = await call(channel, Lease.LeaseGrant, { TTL });
    call(channel, Lock.Lock, { name: keyOf(number % 100), lease: ID }).catch(stop);
  },
  tokens: (channel) => () => call(channel, Auth.Authenticate, { name: 'root', password: 'secret' }),
  users: (channel) => (number) =>
    call(channel, Auth.UserAdd, { name: `user-${number}`, options: { noPassword: true } }),
  roles: (channel) => (number) => call(channel, Auth.RoleAdd, { name: `role-${number}` }),
  /** Fifty at a time, in a new role of the user `root`. */
  permissions: (channel) => async (number) => {
    const name = `role-${number}`;
    await call(channel, Auth.RoleAdd, { name });
    await call(channel, Auth.UserGrantRole, { user: 'root', role: name });
    for (let at = 0; at < 50; at++) {
      const perm = Permission.create({ key: keyOf(50 * number + at), permType: PermissionType.READWRITE });
      await call(channel, Auth.RoleGrantPermission, { name, perm });
    }
  },
} satisfies Record<string, Pile>;

function connect({ clientHost: host, clientPort: port }: TestMember): GrpcChannel {
  return connectGrpc({ host, port });
}

export interface Grown {
  readonly count: number;
  readonly refusal: string | undefined;
  disconnect(): void;
}

/** Adds items until the first error, or until there are `limit`. */
export async function grow(member: TestMember, pile: Pile, limit: number, perConnection = 8): Promise<Grown> {
  const channels = Array.from({ length: CONNECTIONS }, () => connect(member));
  let count = 0;
  let refusal: string | undefined;
  const stop = ({ message }: Error): void => {
    refusal ??= message;
  };
  const run = async (add: Add): Promise<void> => {
    while (refusal === undefined && count < limit) await add(count++).catch(stop);
  };
  await Promise.all(
    channels.flatMap((channel) => Array<Add>(perConnection).fill(pile(channel, stop)).map(run)),
  );
  const disconnect = (): void => {
    for (const channel of channels) channel.close({ force: true });
  };
  return { count, refusal, disconnect };
}

/** Starts a member with a small heap, lease 1 and the user `root`. */
export async function start(t: TestContext, { nodeFlags = [] as string[] } = {}) {
  const directory = temporaryDirectory();
  const member = await TestMember.create('m', 'ours', directory.path);
  t.after(() => member.end('SIGKILL').then(directory.dispose));
  const restart = async () => {
    await member.end('SIGKILL');
    member.program = [process.execPath, '--max-old-space-size=48', ...nodeFlags, command('etcd')];
    member.start([...initialCluster([member]), '--bcrypt-cost=4', '--enable-v2']);
    await member.healthy(TIMEOUT_MS);
    return connect(member);
  };
  const channel = await restart();
  await call(channel, Lease.LeaseGrant, { ID: 1n, TTL: 3600 });
  await call(channel, Auth.UserAdd, { name: 'root', password: 'secret' });
  await call(channel, Auth.UserGrantRole, { user: 'root', role: 'root' });
  const renew = async (): Promise<void> =>
    assert.match(
      JSON.stringify(await member.call('lease/keepalive', { ID: '1' }, TIMEOUT_MS)),
      /"TTL":"3600"/,
    );
  return { member, channel, restart, renew };
}
