// Each kind of call, successful and failed. They run in this order, on an empty store.
import { gzipSync } from 'node:zlib';
import { type MessageInit, type MethodInfo, services } from '@quorate/proto';
import { message, uint32 } from '../../../packages/wire/dist/testing/raw-peer.js';
import type { Call } from './record.ts';

const { Election, Health, KV, Lease, Maintenance, Watch } = services;

function call<Request, Response>(
  { path, request }: MethodInfo<Request, Response>,
  ...requests: MessageInit<Request>[]
): Call {
  return { path, data: requests.map((one) => message(request.encode(request.from(one)))) };
}

const get = call(KV.Range, { key: 'a' });
const failingGet = call(KV.Range, { key: 'a', revision: 1000 });
const unknown = { ...get, path: '/etcdserverpb.KV/Nothing' };
const gzipped = { ...get, data: get.data.map((one) => message(gzipSync(one.subarray(5)), 1)) };
const withSubtype = { 'content-type': 'application/grpc+proto' };
const watch = (...keys: string[]): Call => ({
  ...call(Watch.Watch, ...keys.map((key) => ({ createRequest: { key } }))),
  staysOpen: true,
});
const putLarge = (key: string): Call => call(KV.Put, { key, value: 'v'.repeat(15_000) });
const twelve = Array.from({ length: 12 }, () => 'large/1');

export const CALLS = {
  put: call(KV.Put, { key: 'a', value: '1' }),
  get,
  'get with a subtype': { ...get, headers: withSubtype },
  'get with an upper-case subtype': { ...get, headers: { 'content-type': 'application/grpc+PROTO' } },
  'get with a parameter': { ...get, headers: { 'content-type': 'application/grpc;charset=utf-8' } },
  'get with an unknown subtype': { ...get, headers: { 'content-type': 'application/grpc+other' } },
  'get that ends with an empty frame': { ...get, data: [...get.data, Buffer.alloc(0)] },
  'get that stays open': { ...get, staysOpen: true },
  'get that accepts gzip': { ...get, headers: { 'grpc-accept-encoding': 'gzip' } },
  'get with the identity encoding': { ...get, headers: { 'grpc-encoding': 'identity' } },
  'get with gzip': { ...gzipped, headers: { 'grpc-encoding': 'gzip', 'grpc-accept-encoding': 'gzip' } },
  'get with gzip that does not accept it': { ...gzipped, headers: { 'grpc-encoding': 'gzip' } },
  'get with an unknown encoding': { ...gzipped, headers: { 'grpc-encoding': 'other' } },
  'get that is compressed without an encoding': gzipped,
  'failing get': failingGet,
  'failing get with a subtype': { ...failingGet, headers: withSubtype },
  'unknown method': unknown,
  'unknown method with a subtype': { ...unknown, headers: withSubtype },
  'unknown method that stays open': { ...unknown, staysOpen: true },
  'unknown service': { ...get, path: '/nothing/Range' },
  'malformed path': { ...get, path: '/nothing' },
  'two requests': { ...get, data: [...get.data, ...get.data] },
  'truncated request': { ...get, data: get.data.map((one) => one.subarray(0, -1)) },
  'undecodable request': { ...get, data: [message(Buffer.of(10, 9))] },
  'oversized request': { ...get, data: [Buffer.concat([Buffer.of(0), uint32(1 << 30)])], staysOpen: true },
  'malformed timeout': { ...get, headers: { 'grpc-timeout': 'soon' } },
  'wrong HTTP method': { ...get, headers: { ':method': 'PUT' } },
  'wrong content type': { ...get, headers: { 'content-type': 'text/plain' } },
  'health check': call(Health.Check, {}),
  grant: call(Lease.LeaseGrant, { ID: 7n, TTL: 600 }),
  renewals: {
    ...call(Lease.LeaseKeepAlive, { ID: 7n }, { ID: 8n }, { ID: 9n }),
    staysOpen: true,
    messages: 3,
  },
  'renewal that ends': call(Lease.LeaseKeepAlive, { ID: 7n }),
  'stream without messages': { ...call(Lease.LeaseKeepAlive), data: [Buffer.alloc(0)] },
  'watch without a request': { ...watch(), messages: 0 },
  'watch with a subtype': { ...watch('a'), headers: withSubtype, messages: 1 },
  'watch with an undecodable request': { ...watch(), data: [message(Buffer.of(10, 9))] },
  'watch past its deadline': { ...watch(), headers: { 'grpc-timeout': '50m' } },
  'three watches of one txn': {
    ...watch('a', 'a', 'b'),
    trigger: {
      after: 3,
      call: call(KV.Txn, { success: [{ requestPut: { key: 'a' } }, { requestPut: { key: 'b' } }] }),
    },
    messages: 6,
  },
  'events that fill several socket writes': {
    ...watch(...twelve),
    trigger: { after: 12, call: putLarge('large/1') },
    messages: 24,
  },
  'large response': call(KV.Txn, { success: twelve.map((key) => ({ requestRange: { key } })) }),
  'streamed range': call(KV.RangeStream, { key: 'a' }),
  'failing streamed range': call(KV.RangeStream, { key: 'a', revision: 1000 }),
  campaign: call(Election.Campaign, { name: 'e', lease: 7n }),
  observation: { ...call(Election.Observe, { name: 'e' }), messages: 1 },
  snapshot: call(Maintenance.Snapshot, {}),
} satisfies Record<string, Call>;

export type CallName = keyof typeof CALLS;
