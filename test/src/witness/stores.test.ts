// The witness's stores in memory and on the mock S3 server, and its URL.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '@quorate/base/testing';
import {
  MemoryWitness,
  openWitnessStore,
  parseWitnessUrl,
  type WitnessStore,
} from '@quorate/server/internal';
import { MockS3 } from '../harness/mock-s3.ts';
import { checkWitnessStore, textOf } from './store-suite.ts';

function open(t: TestContext, s3: MockS3, variables = {}, url = s3.url('pair')): WitnessStore {
  const store = openWitnessStore(parseWitnessUrl(url), { ...s3.environment, ...variables });
  t.after(() => store.close());
  return store;
}

const create = (store: WitnessStore): Promise<string | undefined> =>
  store.write('record', Buffer.from('first'), undefined);

test('the memory store complies', () => {
  const { objects } = new MemoryWitness();
  return checkWitnessStore(() => new MemoryWitness(objects));
});

for (const server of ['Amazon S3', 'Ceph']) {
  test(`the S3 store complies on an imitation of ${server}`, async (t) => {
    const s3 = await MockS3.start(t);
    s3.imitatesCeph = server === 'Ceph';
    await checkWitnessStore(() => open(t, s3), 2);
    assert.ok([...s3.objects.keys()].every((key) => key.startsWith('pair/')));
  });
}

test('a server that ignores conditions fails the suite', async (t) => {
  const s3 = await MockS3.start(t);
  s3.ignoresConditions = true;
  await assert.rejects(
    checkWitnessStore(() => open(t, s3)),
    { code: 'ERR_ASSERTION' },
  );
});

test('a call is one request, and an error names its cure', async (t) => {
  const s3 = await MockS3.start(t);
  const store = open(t, s3);
  for (const [status, code, expected] of [
    [404, 'NoSuchBucket', /create the bucket bucket, or correct --witness-url/],
    [404, '', /status 404/],
    [403, 'SignatureDoesNotMatch', /check the S3 credentials/],
    [401, 'Unauthorized', /check the S3 credentials/],
    [400, 'ExpiredToken', /check the S3 credentials/],
    [403, 'RequestTimeTooSkewed', /clock/],
    [501, 'NotImplemented', /implements conditional writes/],
    [301, 'PermanentRedirect', /region and endpoint of --witness-url/],
    [409, 'OperationAborted', /status 409/],
    [429, 'TooManyRequests', /status 429/],
    [503, 'SlowDown', /status 503/],
    [200, '', /no ETag/],
  ] as const) {
    [s3.error, s3.requests] = [{ status, code }, 0];
    await assert.rejects(store.read('record'), expected);
    await assert.rejects(create(store), expected);
    assert.equal(s3.requests, 2);
  }
  s3.error = { status: 403, code: 'AccessDenied' };
  await assert.rejects(store.read('record'), /s3:ListBucket for bucket\/pair\/\*/);
  s3.error = { status: 409, code: 'ConditionalRequestConflict' };
  assert.equal(await create(store), undefined);
  [s3.error, s3.outage, s3.requests] = [undefined, 'refuse', 0];
  await assert.rejects(create(store), /ECONNRESET/);
  assert.equal(s3.requests, 1);
});

test('no error contains a secret', async (t) => {
  const s3 = await MockS3.start(t);
  for (const [store, expected] of [
    [open(t, s3, { AWS_ACCESS_KEY_ID: 'wrong', AWS_SESSION_TOKEN: 'secret' }), /check the S3 credentials/],
    [open(t, s3, { AWS_SESSION_TOKEN: 'wrapped\nsecret' }), /line break/],
    [
      open(t, s3, { AWS_ENDPOINT_URL: `http://user:secret@127.0.0.1:${s3.port}` }, 's3://other'),
      /NoSuchBucket/,
    ],
  ] as const)
    await assert.rejects(
      create(store),
      ({ message }: Error) => expected.test(message) && !message.includes('secret'),
    );
  for (const url of [
    's3://id:secret@bucket',
    's3://b?endpoint=http://id:secret@127.0.0.1',
    'secret',
    'file://secret',
  ])
    assert.throws(() => parseWitnessUrl(url), /invalid --witness-url: (?!.*secret)/);
});

test('a call to a silent server ends at its deadline or when the store closes, and may be applied later', async (t) => {
  const s3 = await MockS3.start(t);
  const store = open(t, s3);
  s3.outage = 'hang';
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const timedOut = assert.rejects(store.read('record'), /timed out after 10000 ms/);
  t.mock.timers.tick(10_000);
  t.mock.timers.reset();
  await timedOut;

  s3.requests = 0;
  const aborted = assert.rejects(create(store), /closed/);
  await until(() => s3.requests === 1, 60_000);
  store.close();
  await aborted;
  s3.outage = undefined;
  await until(() => s3.objects.size === 1, 60_000);
  assert.equal((await textOf(open(t, s3), 'record'))?.text, 'first');
});
