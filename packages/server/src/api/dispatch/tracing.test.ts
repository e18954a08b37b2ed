import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcCode, systemClock } from '@quorate/base';
import { EtcdClient } from '@quorate/client';
import { createServer, GrpcRouter, type UnaryHandler } from '@quorate/wire';
import { type HttpMember, startHttpMember } from '../../embed/testing/http-member.ts';
import { EXPORT_PATH } from './tracing.ts';

async function tracedMember(t: TestContext, rate: number, collect: UnaryHandler): Promise<HttpMember> {
  const collector = createServer({ grpc: new GrpcRouter().unary(EXPORT_PATH, collect), clock: systemClock });
  t.after(() => collector.destroy());
  const { port } = await collector.listen({ host: '127.0.0.1', port: 0 });
  return startHttpMember(t, [
    '--enable-distributed-tracing',
    `--distributed-tracing-address=127.0.0.1:${port}`,
    `--distributed-tracing-sampling-rate=${rate}`,
    '--distributed-tracing-service-name=config-store',
  ]);
}

test("at rate 0, only requests of a client's sampled trace are exported, without keys or values", async (t) => {
  let exported = Buffer.alloc(0);
  const member = await tracedMember(t, 0, (call, bytes) => {
    exported = Buffer.concat([exported, bytes]);
    call.reply([]);
  });
  const [traceId, parentId] = ['ab'.repeat(16), 'cd'.repeat(8)];
  const traceparent = `00-${traceId}-${parentId}-01`;
  const body = JSON.stringify({ key: btoa('secret') });
  await fetch(`${member.url}/v3/kv/put`, {
    method: 'POST',
    body,
    headers: { 'grpc-metadata-traceparent': traceparent },
  });
  await fetch(`${member.url}/v2/keys/secret?value=secret`, { method: 'PUT', headers: { traceparent } });
  await member.expect(200, 'POST /v3/kv/range', body);
  await member.stop();
  for (const id of [traceId, parentId]) assert.ok(exported.includes(id, 0, 'hex'), id);
  for (const text of ['config-store', 'etcdserverpb.KV/Put', 'PUT /v2/keys'])
    assert.ok(exported.includes(text), text);
  for (const text of ['KV/Range', 'secret']) assert.ok(!exported.includes(text), text);
});

test('spans have the attributes of etcd 3.7 and of earlier releases, over gRPC and the gateway', async (t) => {
  let exported = '';
  const member = await tracedMember(t, 1_000_000, (call, bytes) => {
    exported += Buffer.from(bytes).toString('latin1');
    call.reply([]);
  });
  const client = new EtcdClient({ endpoints: [member.url], healthCheckIntervalMs: 0 });
  await assert.rejects(client.kv.compact({ revision: 99 }).finally(() => client.close()));
  await member.expect(400, 'POST /v3/kv/compaction', { revision: 99 });
  await member.stop();
  const attributes = {
    'rpc.system': 'grpc',
    'rpc.system.name': 'grpc',
    'rpc.method': 'Compact',
    'rpc.response.status_code': 'OUT_OF_RANGE',
    'server.address': '127.0.0.1',
    'server.port': '',
  };
  // Two tags and two lengths are between a name and its text.
  for (const [name, value] of Object.entries(attributes))
    assert.equal(exported.match(new RegExp(`${name}.{4}${value}`, 'gs'))?.length, 2, name);
});

test('a failing collector causes one warning and fails no request', async (t) => {
  const member = await tracedMember(t, 1_000_000, (call) => call.fail(GrpcCode.Unavailable, 'overloaded'));
  await member.expect(201, 'PUT /v2/keys/k');
  await member.stop();
  assert.equal(member.warnings.filter((warning) => warning.includes('cannot export spans')).length, 1);
});

test('a collector address without a port is refused', async (t) => {
  await assert.rejects(
    startHttpMember(t, ['--enable-distributed-tracing', '--distributed-tracing-address=127.0.0.1']),
    /expected host:port/,
  );
});
