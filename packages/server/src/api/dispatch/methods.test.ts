import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { errors } from '@quorate/base';
import { services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { registerV3 } from '../v3/register.ts';
import { FakeStream, failure } from '../v3/testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../v3/testing/memory-member.ts';
import { methods } from './methods.ts';

const member = await createMemoryMember();
const router = new GrpcRouter();
registerV3(router, Object.assign(member.api, { isQuarantined: () => true }), testWorld);
after(() => member.stop());

const rows: { codec: { path: string }; permission: unknown }[] = Object.values(methods).flatMap(
  Object.values,
);

function* declaredPaths(): Iterable<string> {
  const directory = join(import.meta.dirname, '../../../../proto/proto');
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.proto')) continue;
    const text = readFileSync(join(directory, file), 'utf8');
    const packageName = /^package ([\w.]+);/m.exec(text)?.[1];
    let service: string | undefined;
    for (const [, keyword, name] of text.matchAll(/^\s*(service|rpc) (\w+)/gm)) {
      if (keyword === 'service') service = name;
      else yield `/${packageName}.${service}/${name}`;
    }
  }
}

test('every RPC in the .proto files has one row and one handler, and nothing else is served', () => {
  const declared = [...declaredPaths()].sort();
  assert.deepEqual(rows.map((row) => row.codec.path).sort(), declared);
  assert.deepEqual([...router.routes()].map((route) => route.path).sort(), declared);
});

test('only login, auth status and health checks are public', () => {
  assert.deepEqual(
    rows.filter((row) => row.permission === 'public'),
    [methods.Auth.AuthStatus, methods.Auth.Authenticate, methods.Health.Check, methods.Health.Watch],
  );
});

test('a quarantined member serves no keys or leases', async () => {
  const { KV, Lease, Election, Lock, Watch, Maintenance } = services;
  const key = Buffer.from('k');
  const statuses = await Promise.all([
    failure(router, KV.Range, { key }),
    failure(router, KV.Txn, {}),
    failure(router, Lease.LeaseTimeToLive, { ID: 1n, keys: true }),
    failure(router, Lease.LeaseLeases, {}),
    failure(router, Election.Leader, { name: key }),
    failure(router, Election.Campaign, { name: key }),
    failure(router, Lock.Lock, { name: key }),
    new FakeStream(router, KV.RangeStream).ended(),
    new FakeStream(router, Watch.Watch).ended(),
    new FakeStream(router, Election.Observe).ended(),
    new FakeStream(router, Maintenance.Snapshot).ended(),
  ]);
  for (const status of statuses) assert.equal(status.message, errors.corrupt.message);
});
