// The S3 store against scripted servers on loopback: what Amazon S3 does, and the other test servers do not.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';
import { HeadFile } from '../../../packages/server/dist/maintenance/archive/format/heads.js';
import { CertificateAuthority } from '../harness/certificates.ts';
import { sleep } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { KEYS, refuse, serve, storeAt } from './scripted-server.ts';
import { scratch } from './tools.ts';

test('a put carries Content-MD5 and its length, as Object Lock requires', async (t) => {
  const endpoint = await serve(t, ({ headers }, response, body) =>
    headers['content-md5'] === createHash('md5').update(body).digest('base64') &&
    headers['content-length'] === String(body.length)
      ? response.end()
      : refuse(response, 400, 'InvalidRequest'),
  );
  for (const size of [0, 10, 300_000]) await storeAt(endpoint).put('a/b', Buffer.alloc(size, size));
});

test('a slow download is not timed out, and a stalled or cut one is repeated', async (t) => {
  const stallMs = 1000;
  let requests = 0;
  const endpoint = await serve(t, async (_, response) => {
    response.writeHead(200, { 'content-length': 30 });
    if (++requests === 1) return response.write('stalls');
    if (requests === 2) return response.write('cut', () => response.destroy());
    for (let sent = 0; sent < 30; sent++) await sleep(stallMs / 25).then(() => response.write('x'));
    return response.end();
  });
  assert.equal(String(await storeAt(endpoint, { stallMs }).get('a/b')), 'x'.repeat(30));
});

test('a restore outlasts throttling, but not a refusal or an endpoint that never responded', async (t) => {
  let requests = 0;
  const endpoint = await serve(t, ({ url }, response) => {
    if (url?.endsWith('denied')) return refuse(response, 403, 'AccessDenied');
    return url === '/b/a/busy' && ++requests > 4 ? response.end('ok') : refuse(response, 503, 'SlowDown');
  });
  const reasons: string[] = [];
  const retry = { forMs: 600_000, onRetry: (reason: string) => void reasons.push(reason) };
  await Promise.all([
    storeAt(endpoint, { retry })
      .get('a/busy')
      .then((body) => assert.equal(String(body), 'ok')),
    assert.rejects(storeAt(endpoint).get('a/down'), /SlowDown/),
    assert.rejects(storeAt(endpoint, { retry: { forMs: 1, onRetry() {} } }).get('a/down'), /SlowDown/),
    assert.rejects(storeAt(endpoint, { retry }).get('a/denied'), /AccessDenied/),
    assert.rejects(storeAt(`http://127.0.0.1:${await freePort()}`, { retry }).get('a/b'), /ECONNREFUSED/),
  ]);
  assert.deepEqual(reasons, [`GET ${endpoint}/b/a/busy: status 503: SlowDown`]);
});

test('a denied object is missing only if a complete listing lacks it', async (t) => {
  const listing = (keys: string[], more = '<IsTruncated>false</IsTruncated>'): string =>
    `<ListBucketResult>${more}${keys.map((key) => `<Key>${key}</Key>`).join('')}</ListBucketResult>`;
  const listings: Record<string, string> = {
    missing: listing(['missing.1']),
    throttled: listing([]),
    forbidden: listing(['forbidden']),
    created: listing(['created']),
    partial: listing([], '<IsTruncated>true</IsTruncated><NextContinuationToken>x</NextContinuationToken>'),
    truncated: listing([]).slice(0, -1),
  };
  const listed = new Set<string>();
  const endpoint = await serve(t, ({ url = '' }, response) => {
    const prefix = new URLSearchParams(url.split('?')[1]).get('prefix') ?? '';
    if (url === '/b/created' && listed.has('created')) return response.end('<Code>NoSuchKey</Code>');
    if (listings[prefix] === undefined) return refuse(response, 403, 'AccessDenied');
    const isThrottled = prefix === 'throttled' && !listed.has(prefix);
    listed.add(prefix);
    return isThrottled ? refuse(response, 503, 'SlowDown') : response.end(listings[prefix]);
  });
  const store = storeAt(endpoint);
  for (const name of ['missing', 'throttled']) assert.equal(await store.get(name), undefined);
  assert.equal(String(await store.get('created')), '<Code>NoSuchKey</Code>');
  for (const name of ['forbidden', 'partial', 'truncated', 'unlistable'])
    await assert.rejects(store.get(name), /status 403: AccessDenied/);
});

test("a redirect is not followed, and the error names the bucket's region", async (t) => {
  const paths: (string | undefined)[] = [];
  const endpoint = await serve(t, ({ url }, response) => {
    paths.push(url);
    if (url === '/b/a/signed')
      return refuse(response, 400, 'AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>');
    response.setHeader('location', '/elsewhere');
    if (url === '/b/a/moved') response.setHeader('x-amz-bucket-region', 'eu-west-1');
    return refuse(response, 301, 'PermanentRedirect');
  });
  for (const name of ['a/moved', 'a/signed'])
    await assert.rejects(storeAt(endpoint).get(name), /not us-east-1: set region=eu-west-1/);
  await assert.rejects(storeAt(endpoint).get('a/other'), /redirects are not followed.*\/elsewhere/);
  assert.equal(paths.length, 3);
});

test('AWS_CA_BUNDLE names the CAs to trust', needsUnix('openssl'), async (t) => {
  const directory = scratch(t);
  const authority = new CertificateAuthority(directory, 'ca');
  const tls = authority.issue('s3', { commonName: 's3', alternativeNames: ['IP:127.0.0.1'] });
  const endpoint = await serve(t, (_, response) => response.end('ok'), tls);
  const get = (bundle?: string): Promise<unknown> =>
    storeAt(endpoint, { environment: { ...KEYS, AWS_CA_BUNDLE: bundle } }).get('a/b');
  assert.equal(String(await get(authority.cert)), 'ok');
  await assert.rejects(get(), /set AWS_CA_BUNDLE/);
  await assert.rejects(get(new CertificateAuthority(directory, 'other').cert), /set AWS_CA_BUNDLE/);
  await assert.rejects(get(join(directory, 'absent')), /cannot read AWS_CA_BUNDLE/);
  await assert.rejects(get(tls.key), /holds no PEM certificate/);
});

test('a listing follows its pages, and an incomplete one is an error', async (t) => {
  const page = (key: string, isTruncated: boolean, token = ''): string =>
    `<ListBucketResult><Key>${key}</Key><IsTruncated>${isTruncated}</IsTruncated><NextContinuationToken>${token}</NextContinuationToken></ListBucketResult>`;
  const pages = [
    page('a&amp;&#x62;', true, 'x y'),
    page('c', false),
    page('d', true),
    page('e', false).slice(0, -1),
  ];
  const requests: string[] = [];
  const store = storeAt(
    await serve(t, ({ method, url }, response) => {
      requests.push(`${method} ${url?.replace('list-type=2&', '')}`);
      return pages.length > 0 ? response.end(pages.shift()) : refuse(response, 404, 'NoSuchKey');
    }),
  );
  const names: string[] = [];
  for await (const some of store.list('f')) names.push(...some);
  assert.deepEqual(names, ['a&b', 'c']);
  while (pages.length > 0) await assert.rejects(store.list().next(), /not a complete S3 listing/);
  await store.delete('a');
  assert.deepEqual(
    [...new Set(requests)],
    ['GET /b/?prefix=f%2F', 'GET /b/?prefix=f%2F&continuation-token=x%20y', 'GET /b/?prefix=', 'DELETE /b/a'],
  );
  await assert.rejects(store.put('a', Buffer.alloc(0)), /NoSuchKey$/);
});

test('a listing that goes in a circle is an error', async (t) => {
  const pages: ((count: number) => [key: string, token: string])[] = [
    () => ['<Key>a</Key>', 'same'],
    (count) => ['', `circle${count % 3}`],
    (count) => ['<Key>a</Key>', `new${count}`],
  ];
  for (const page of pages) {
    let count = 0;
    const endpoint = await serve(t, (_, response) => {
      const [keys, token] = page(count++);
      response.end(
        `<ListBucketResult>${keys}<IsTruncated>${count < 20}</IsTruncated><NextContinuationToken>${token}</NextContinuationToken></ListBucketResult>`,
      );
    });
    await assert.rejects(Readable.from(storeAt(endpoint).list()).toArray(), /repeats a page/);
  }
});

test('a listing may have empty pages, but not without end', async (t) => {
  let [count, nameEvery] = [0, 3];
  const endpoint = await serve(t, (_, response) => {
    const keys = ++count % nameEvery === 0 ? `<Key>${count}</Key>` : '';
    response.end(
      `<ListBucketResult>${keys}<IsTruncated>${count < 9}</IsTruncated><NextContinuationToken>${count}</NextContinuationToken></ListBucketResult>`,
    );
  });
  const names = async () => (await Array.fromAsync(storeAt(endpoint, { maxEmptyPages: 2 }).list())).flat();
  assert.deepEqual(await names(), ['3', '6', '9']);
  [count, nameEvery] = [0, 4];
  await assert.rejects(names(), /more than 2 empty pages/);
});

test('no response is read beyond its limit', async (t) => {
  const piece = Buffer.alloc(2 ** 20, 'x');
  let completed = 0;
  const endpoint = await serve(t, ({ url }, response) => {
    response.writeHead(url?.endsWith('error') ? 400 : 200).on('finish', () => completed++);
    Readable.from(Array.from({ length: 64 }, () => piece)).pipe(response);
  });
  const store = storeAt(endpoint);
  await assert.rejects(store.get('a/error'), /status 400$/);
  await assert.rejects(store.list().next(), /not a complete S3 listing/);
  await store.put('a/b', Buffer.alloc(1));
  await store.delete('a/b');
  // This server also has every generation of the head.
  await assert.rejects(new HeadFile(store, 'span').read(), /heads\/span/);
  assert.equal(completed, 0);
});

test('a character reference beyond Unicode fails neither a listing nor the report of an error', async (t) => {
  const keys = '<Key>&#99999999;</Key><Key> a </Key><Key><![CDATA[b&c]]></Key>';
  const store = storeAt(
    await serve(t, ({ method }, response) =>
      method === 'GET'
        ? response.end(`<ListBucketResult>${keys}<IsTruncated>false</IsTruncated></ListBucketResult>`)
        : refuse(response, 400, 'InvalidArgument', '<Message>&#99999999; & more</Message>'),
    ),
  );
  assert.deepEqual((await store.list().next()).value, ['&#99999999;', ' a ', 'b&c']);
  await assert.rejects(store.put('a', Buffer.alloc(0)), /status 400: InvalidArgument: &#99999999; & more$/);
});

test('a listing skips ahead only in order, and repeats no name if the server ignores that', async (t) => {
  for (const [keys, heedsStart, expected] of [
    ['abcdefgh', true, 'ab gh'],
    ['abcdefgh', false, 'ab    gh'],
    ['bacdefgh', true, 'ba cd ef gh'],
  ] as const) {
    const endpoint = await serve(t, ({ url }, response) => {
      const query = new URLSearchParams(url?.split('?')[1]);
      const after = heedsStart ? query.get('start-after') : null;
      const from = after === null ? Number(query.get('continuation-token')) : keys.indexOf(after) + 1;
      const rows = [...keys.slice(from, from + 2)].map((key) => `<Key>${key}</Key>`).join('');
      const next = `<IsTruncated>${from + 2 < keys.length}</IsTruncated><NextContinuationToken>${from + 2}</NextContinuationToken>`;
      response.end(`<ListBucketResult>${next}${rows}</ListBucketResult>`);
    });
    const pages: string[] = [];
    for await (const page of storeAt(endpoint).list(undefined, () => 'f')) pages.push(page.join(''));
    assert.equal(pages.join(' '), expected);
  }
});
