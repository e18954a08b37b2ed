import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromText } from '@quorate/admin';
import { matcherOf, type SearchProgress, type SearchSource, searchKeys } from './search.ts';

const KEYS = ['/a/NGINX', '/b/nginx-1', '/c/redis', '/d/\xc3\xa9', 'nginx/conf'];
const FORBIDDEN = new Error('forbidden');

function sourceOf(mayRead: (prefix: string) => boolean = () => true): SearchSource & { batches: number } {
  return {
    batches: 0,
    async *names(prefix) {
      if (!mayRead(prefix)) throw FORBIDDEN;
      for (const key of KEYS.filter((one) => one.startsWith(prefix))) {
        this.batches++;
        yield [key];
      }
    },
    isForbidden: (error) => error === FORBIDDEN,
  };
}

async function finish(source: SearchSource, text: string): Promise<SearchProgress | undefined> {
  let last: SearchProgress | undefined;
  for await (const progress of searchKeys(source, text)) last = progress;
  return last;
}

test('a search lists each match once, prefixes first, and ignores case', async () => {
  assert.deepEqual(await finish(sourceOf(), 'nginx'), {
    matches: ['nginx/conf', '/a/NGINX', '/b/nginx-1'],
    scanned: KEYS.length,
    end: 'complete',
  });
  assert.deepEqual((await finish(sourceOf(), '\xe3\xa9'))?.matches, []);
});

test('a match is located in bytes, whatever the script and also beside invalid UTF-8', () => {
  const find = (text: string, key: string) => matcherOf(fromText(text))(fromText(key));
  assert.deepEqual(find('ÉT(', '/語/ét(é'), [5, 9]);
  assert.deepEqual(find('οδοσ', 'ΟΔΟΣ/οδος'), [0, 8]);
  assert.equal(find('a.c', 'éabc'), undefined);
  assert.deepEqual(matcherOf('KEY')('\xffkey'), [1, 4]);
});

test('a search reads no further than it is asked to', async () => {
  const source = sourceOf();
  const search = searchKeys(source, 'nginx');
  await search.next();
  await search.next();
  assert.equal(source.batches, 2);
});

test('a search covers what the user may read, and says if that is only the prefix', async () => {
  const prefixOnly = await finish(sourceOf(Boolean), 'nginx');
  assert.deepEqual([prefixOnly?.matches, prefixOnly?.end], [['nginx/conf'], 'prefix-only']);
  const others = await finish(
    sourceOf((prefix) => prefix === ''),
    'redis',
  );
  assert.deepEqual([others?.matches, others?.end], [['/c/redis'], 'complete']);
  await assert.rejects(
    finish(
      sourceOf(() => false),
      'redis',
    ),
    FORBIDDEN,
  );
});
