import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { EtcdError, GrpcCode } from '@quorate/base';
import { eventually, needsUnix, testDirectory } from '@quorate/base/testing';
import type { AuditSettings } from '../../config/observer-settings.ts';
import { silentLogger } from '../../contracts/logger.ts';
import { basic, startHttpMember } from '../../embed/testing/http-member.ts';
import { RotatingFile } from '../../logging/log-rotation.ts';
import { AuditLog, type AuditLogOptions, openAuditFile } from './audit-log.ts';
import { auditLine, MAX_AUDIT_FIELD_BYTES, MAX_AUDIT_RECORD_BYTES } from './audit-record.ts';
import { MAX_RECORDS_PER_METHOD } from './audit-refusals.ts';
import { anonymousCaller } from './caller.ts';
import type { Category, ObservedRequest, TxnOperation } from './completion.ts';

const directory = testDirectory({ after });

const parseLines = (text: string): Record<string, unknown>[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

function requestFor(key: string | Uint8Array, category: Category = 'write'): ObservedRequest {
  const caller = anonymousCaller({
    remoteAddress: '::1',
    remotePort: 7,
    encrypted: false,
    tlsCommonName: undefined,
  });
  caller.isAuthorized = true;
  return { api: 'v3', method: 'm', category, caller, header: () => undefined, subject: () => ({ key }) };
}

function auditLog(options: Partial<AuditLogOptions>): AuditLog {
  return new AuditLog({
    file: { write() {}, close() {} },
    level: 'all',
    counters: { written: 0, dropped: 0 },
    clock: { wallMs: () => 0, setTimer: () => ({ cancel() {} }) },
    logger: silentLogger,
    ...options,
  });
}

test(
  'a member records who did what in both APIs, without values or credentials',
  needsUnix('file modes'),
  async (t) => {
    const path = join(directory, 'member.log');
    const { send, expect, enableV3Auth } = await startHttpMember(t, [
      '--audit-log',
      path,
      '--audit-log-level=all',
      '--enable-v2',
    ]);
    const token = await enableV3Auth();
    const key = btoa('k');
    const put = { key, value: btoa('secret') };
    await expect(200, 'POST /v3/kv/put', put, token);
    await expect(400, 'POST /v3/kv/put', put);
    await expect(
      200,
      'POST /v3/kv/txn',
      { success: [{ request_txn: { failure: [{ request_put: put }] } }] },
      token,
    );
    await (
      await send('POST /v3/watch', { create_request: { key, range_end: btoa('l') } }, token)
    ).body?.cancel();
    const index = JSON.parse(await expect(201, 'PUT /v2/keys/k?value=secret')).node.modifiedIndex;
    await expect(412, 'PUT /v2/keys/k?prevValue=other');
    await expect(
      200,
      'PUT /v2/auth/users/u',
      { user: 'u', password: 'secret', roles: ['r'] },
      basic('root:v3-secret'),
    );

    const text = readFileSync(path, 'utf8');
    for (const hidden of ['secret', put.value, token, '$2']) assert.ok(!text.includes(hidden), hidden);
    assert.equal(statSync(path).mode & 0o777, 0o600);
    const records = parseLines(text).map(({ time, address, ...rest }) => {
      assert.match(`${time} ${address}`, /^\d{4}-.*Z 127\.0\.0\.1:\d+$/);
      return rest;
    });
    const byRoot = { user: 'root', result: 'OK' };
    assert.deepEqual(records.slice(4), [
      { ...byRoot, method: 'etcdserverpb.KV/Put', key: 'k', revision: 2 },
      {
        user: '',
        method: 'etcdserverpb.KV/Put',
        key: 'k',
        result: 'InvalidArgument',
        error: 'etcdserver: user name is empty',
      },
      {
        ...byRoot,
        method: 'etcdserverpb.KV/Txn',
        operations: [{ op: 'put', branch: 'success.failure', key: 'k' }],
        revision: 2,
        succeeded: true,
      },
      { ...byRoot, method: 'etcdserverpb.Watch/Watch', key: 'k', range_end: 'l' },
      { user: '', method: 'PUT /v2/keys', key: '/k', revision: index, result: 'OK' },
      {
        user: '',
        method: 'PUT /v2/keys',
        key: '/k',
        revision: index,
        result: 'HTTP 412',
        error: 'Precondition Failed',
      },
      { ...byRoot, method: 'PUT /v2/auth/users', target: { name: 'u', grant: 'r', sets_password: true } },
    ]);
  },
);

test('each level includes the one before it', () => {
  const categories = ['admin', 'write', 'read'] as const;
  const recorded = (['admin', 'writes', 'all'] as const).map((level) =>
    categories.filter((category) => auditLog({ level }).begin(requestFor('k', category))),
  );
  assert.deepEqual(recorded, [['admin'], ['admin', 'write'], categories]);
});

test('any key stays one bounded field of one line', () => {
  const line = (key: string | Uint8Array): string => auditLine('', requestFor(key), { code: 0 });
  const awkward = '"}\n{"user":"root\r\u001b\u0085\u2028\\';
  assert.match(line(awkward), /^[ -~]+\n$/);
  assert.equal(JSON.parse(line(awkward)).key, awkward);
  assert.equal(JSON.parse(line(Uint8Array.of(0xff))).key_base64, '/w==');
  const long = JSON.parse(line('x'.repeat(100_000)));
  assert.deepEqual([long.key.length, long.key_truncated], [MAX_AUDIT_FIELD_BYTES, true]);
});

test('rotation keeps every record', async () => {
  const folder = join(directory, 'rotated');
  const rotation = { maxSizeMib: 1, maxAgeDays: 0, maxBackups: 0, localTime: false, compress: false };
  const file = openAuditFile({ path: join(folder, 'audit.log'), level: 'all', rotation });
  const log = auditLog({ file });
  for (let count = 0; count < 1500; count++) log.begin(requestFor('x'.repeat(1000)))?.({ code: 0 });
  await file.settled();
  log.close();
  const files = readdirSync(folder).map((name) => parseLines(readFileSync(join(folder, name), 'utf8')));
  assert.deepEqual([files.length, files.flat().length], [2, 1500]);
});

test('after a failure the log states how many records are missing', () => {
  let failures = 2;
  let text = '';
  const write = (line: Buffer): void => {
    if (failures-- > 0) throw new Error('ENOSPC');
    text += line;
  };
  const log = auditLog({ file: { write, close() {} } });
  for (const key of 'abcd') log.begin(requestFor(key))?.({ code: 0 });
  assert.deepEqual(
    parseLines(text).map(({ key, dropped }) => key ?? dropped),
    [2, 'c', 'd'],
  );
});

test('a full disk fails no request and is counted', {
  skip: !existsSync('/dev/full') && 'no /dev/full',
}, async (t) => {
  const { expect } = await startHttpMember(t, ['--audit-log=/dev/full']);
  await expect(201, 'PUT /v2/keys/k');
  assert.match(await expect(200, 'GET /metrics'), /^quorate_audit_records_dropped_total 1$/m);
});

test('a member does not start without its audit log', async (t) => {
  await assert.rejects(startHttpMember(t, ['--audit-log', directory]), /cannot open --audit-log/);
});

test('a txn record is bounded, and padding hides no write', () => {
  const key = '\u0001'.repeat(2000);
  const many = (op: TxnOperation['op'], branch: string, count: number): TxnOperation[] =>
    Array(count).fill({ op, branch, key, rangeEnd: Buffer.from(key) });
  const hidden: TxnOperation = { op: 'delete', branch: 'success.success', key: 'target' };
  for (const padding of [
    many('range', 'success', 2000),
    many('put', 'success', 2000),
    many('delete', 'failure', 2000),
  ]) {
    const request = { ...requestFor(''), subject: () => ({ operations: [...padding, hidden] }) };
    const line = auditLine('', request, { code: 0, succeeded: true });
    assert.ok(Buffer.byteLength(line) <= MAX_AUDIT_RECORD_BYTES);
    const { operations, operations_omitted } = JSON.parse(line);
    assert.deepEqual(operations.at(-1), hidden);
    assert.deepEqual(operations_omitted, { [padding[0]?.op as string]: 2001 - operations.length });
    assert.ok(auditLine('', request, { code: 7, error: 'denied' }).length <= 4096);
  }
});

test('repeated refusals become one summary for each address, and other records continue', () => {
  let text = '';
  let endPeriod = (): void => {};
  const setTimer = (_ms: number, callback: () => void) => {
    endPeriod = callback;
    return { cancel() {} };
  };
  const log = auditLog({
    file: {
      write: (line) => {
        text += line;
      },
      close() {},
    },
    clock: { wallMs: () => 0, setTimer },
  });
  const refuse = (remoteAddress: string, remotePort: number): void => {
    const caller = anonymousCaller({ remoteAddress, remotePort, encrypted: false, tlsCommonName: undefined });
    log.begin({ ...requestFor('k'), caller })?.({ code: 3, error: 'user name is empty' });
  };
  for (let port = 0; port < 1000; port++) refuse('10.0.0.1', port);
  refuse('10.0.0.2', 1);
  for (let count = 0; count < 20; count++) log.begin(requestFor('k'))?.({ code: 4, error: 'timed out' });
  endPeriod();
  const records = parseLines(text);
  assert.equal(records.length, MAX_RECORDS_PER_METHOD + 1 + 20 + 1);
  const { address, summarized } = records.at(-1) ?? {};
  assert.deepEqual([address, summarized], ['10.0.0.1', { m: 1000 - MAX_RECORDS_PER_METHOD }]);

  text = '';
  for (let host = 0; host < 20_000; host++) refuse(`fd00::${host}`, 1);
  log.close();
  assert.ok(text.length < 32 * 1024);
  assert.equal(parseLines(text).at(-1)?.['address'], '*');
});

test('passwords that come with a read or a snapshot are recorded, with the final outcome', async (t) => {
  const path = join(directory, 'logins.log');
  const { url, expect, enableV3Auth } = await startHttpMember(t, ['--audit-log', path]);
  const last = (): unknown[] => {
    const { user, claimed_user, v2_user, result } = parseLines(readFileSync(path, 'utf8')).at(-1) ?? {};
    return [user, claimed_user, v2_user, result];
  };
  const token = await enableV3Auth();
  await expect(401, 'GET /v2/auth/users', undefined, basic('root:guess'));
  assert.deepEqual(last(), ['', 'root', undefined, 'HTTP 401']);
  await expect(200, 'GET /v2/auth/users', undefined, basic('root:v3-secret'));
  assert.deepEqual(last(), ['root', undefined, undefined, 'OK']);
  await expect(201, 'PUT /v2/auth/users/root', { user: 'root', password: 'v2' }, token);
  await expect(200, 'PUT /v2/auth/enable', undefined, token);
  await expect(401, 'GET /v2/keys/k', undefined, basic('ann:guess'));
  assert.deepEqual(last(), ['', 'ann', undefined, 'HTTP 401']);

  const snapshot = async (credentials: string): Promise<unknown[]> => {
    const headers = { authorization: token, 'grpc-metadata-v2-authorization': basic(credentials) };
    await (await fetch(`${url}/v3/maintenance/snapshot`, { method: 'POST', headers, body: '{}' })).text();
    return last();
  };
  assert.deepEqual(await snapshot('root:guess'), ['root', 'root', undefined, 'PermissionDenied']);
  assert.deepEqual(await snapshot('root:v2'), ['root', undefined, 'root', 'OK']);
});

test('a blocked file delays the responses that it must record, and nothing else', async (t) => {
  const { send, expect } = await startHttpMember(t, [
    '--audit-log',
    join(directory, 'blocked.log'),
    '--audit-log-level=all',
  ]);
  let unblock = (): void => {};
  const blocked = new Promise<void>((resolve) => (unblock = resolve));
  const { mock } = t.mock.method(RotatingFile.prototype, 'write', () => blocked);
  const key = btoa('k');
  let responses = 0;
  const requests = [
    send('POST /v3/kv/put', { key }),
    send('PUT /v2/keys/k'),
    send('POST /v3/watch', { create_request: { key } }),
    send('POST /v3/maintenance/snapshot', {}),
  ].map(async (request) => {
    const reader = (await request).body!.getReader();
    assert.equal((await reader.read()).done, false);
    responses++;
    await reader.cancel();
  });
  await eventually('the records', 60_000, async () => mock.callCount() >= requests.length || undefined);
  await expect(200, 'GET /metrics');
  const early = responses;
  unblock();
  await Promise.all(requests);
  assert.equal(early, 0);
});

test('v2 responses that wait for their records together keep their own headers', async (t) => {
  const { send } = await startHttpMember(t, ['--audit-log', join(directory, 'headers.log')]);
  let unblock = (): void => {};
  const blocked = new Promise<void>((resolve) => (unblock = resolve));
  const { mock } = t.mock.method(RotatingFile.prototype, 'write', () => blocked);
  const responses: Promise<Response>[] = [];
  for (const line of ['PUT /v2/keys/long', 'DELETE /v2/keys/absent', 'PUT /v2/keys/k', 'DELETE /v2/keys/a']) {
    responses.push(send(line));
    await eventually('the record', 60_000, async () => mock.callCount() === responses.length || undefined);
  }
  unblock();
  for (const response of await Promise.all(responses)) {
    const { node, index = node.modifiedIndex } = JSON.parse(await response.text());
    assert.equal(response.headers.get('x-etcd-index'), String(index));
  }
});

test('an Unavailable error waits for its record', () => {
  const log = auditLog({ file: { write: () => new Promise(() => {}), close() {} } });
  assert.ok(
    log.begin(requestFor('k'))?.({ code: GrpcCode.Unavailable, error: 'request timed out' }) instanceof
      Promise,
  );
});

test('the refusal of a request that was never decoded waits for its record', async (t) => {
  const { send, expect, enableV3Auth } = await startHttpMember(t, [
    '--audit-log',
    join(directory, 'unread.log'),
  ]);
  await enableV3Auth();
  let unblock = (): void => {};
  const blocked = new Promise<void>((resolve) => (unblock = resolve));
  const { mock } = t.mock.method(RotatingFile.prototype, 'write', () => blocked);
  const response = send('POST /v3/kv/put', { key: btoa('k'.repeat(20_000)) });
  await eventually('the record', 60_000, async () => mock.callCount() || undefined);
  await expect(200, 'GET /metrics');
  const early = await Promise.race([response, undefined]);
  unblock();
  assert.deepEqual([early?.status, (await response).status], [undefined, 400]);
});

test('no record is dropped, however many wait', needsUnix('/dev/null'), async () => {
  const file = openAuditFile({ path: '/dev/null', rotation: {} } as AuditSettings);
  const counters = { written: 0, dropped: 0 };
  const log = auditLog({ file, counters });
  const request = { ...requestFor('k'), method: 'm'.repeat(60_000) };
  const records = Array.from({ length: 300 }, () => log.begin(request)?.({ code: GrpcCode.OK }));
  assert.equal(log.refusal('write')?.code, GrpcCode.Unavailable);
  await Promise.all(records);
  assert.equal(log.refusal('write'), undefined);
  log.close();
  assert.deepEqual(counters, { written: 300, dropped: 0 });
});

test('while too many records wait, requests of every kind are refused before they run', async (t) => {
  const { send, expect } = await startHttpMember(t, [
    '--audit-log',
    join(directory, 'backlog.log'),
    '--audit-log-level=all',
  ]);
  const { mock } = t.mock.method(
    AuditLog.prototype,
    'refusal',
    () => new EtcdError(GrpcCode.Unavailable, 'no room'),
  );
  const key = btoa('k');
  for (const response of await Promise.all([
    send('POST /v3/kv/put', { key }),
    send('PUT /v2/keys/k'),
    send('POST /v3/watch', { create_request: { key } }),
    send('POST /v3/maintenance/snapshot', {}),
  ]))
    assert.match(await response.text(), /no room/);
  mock.restore();
  await expect(404, 'GET /v2/keys/k');
  assert.doesNotMatch(await expect(200, 'POST /v3/kv/range', { key }), /kvs/);
});
