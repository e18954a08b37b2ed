import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bucketUrl } from '../maintenance/archive/stores/s3-bucket.ts';
import { parseArchiveUrl, type S3Location } from './archive-settings.ts';

test('an archive URL chooses the endpoint and the addressing style', () => {
  const urlOf = (text: string, environment = {}): string =>
    bucketUrl(parseArchiveUrl(text) as S3Location, 'r', environment);
  assert.equal(urlOf('s3://b/p'), 'https://b.s3.r.amazonaws.com');
  assert.equal(urlOf('s3://b.c'), 'https://s3.r.amazonaws.com/b.c');
  assert.equal(urlOf('s3://b', { AWS_ENDPOINT_URL: 'http://localhost:1/' }), 'http://localhost:1/b');
  assert.equal(urlOf('s3://b?endpoint=http://localhost:1&path-style=false'), 'http://b.localhost:1');
  assert.equal((parseArchiveUrl('s3://b/a%20b//c') as S3Location).prefix, 'a b/c/');
});

test('an invalid archive URL is refused without being repeated', () => {
  const urls = [
    '/secret',
    'file://secret/x',
    's3://a:secret@b',
    's3://b?key=secret',
    's3://secret:9000/b',
    'file:///secret#x',
  ];
  for (const url of urls) assert.throws(() => parseArchiveUrl(url), /invalid archive URL(?!.*secret)/);
});
