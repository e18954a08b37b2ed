import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createConsoleHandler } from './handler.ts';

const handler = createConsoleHandler({
  config: { relay: false },
  memberUrls: () => [
    'https://a.example:2379',
    "http://b; script-src 'unsafe-inline'",
    'http://*:2379',
    'unix://c:1',
  ],
});

function request(url: string, method = 'GET'): Promise<Record<string, unknown> | undefined> {
  return new Promise((resolve) => {
    const head = {};
    const isHandled = handler(
      { method, url },
      {
        writeHead: (status, headers) => Object.assign(head, headers, { status }),
        end: (body) => resolve({ ...head, body }),
      },
    );
    if (!isHandled) resolve(undefined);
  });
}

test('every file that the page refers to is served', async () => {
  const names = [...String((await request('/ui/'))?.['body']).matchAll(/(?:src|href)="(.*?)"/g)];
  assert.equal(names.length, 3);
  for (const [, name] of names) assert.equal((await request(`/ui/${name}`))?.['status'], 200);
});

test('the editor and the decoder are files of their own, and indirect dependencies have their licenses', async () => {
  const text = async (name = ''): Promise<string> => String((await request(`/ui/${name}`))?.['body']);
  const main = await text(/main-\w+\.js/.exec(await text())![0]);
  for (const [name, content] of [
    [/codemirror-\w+\.js/, 'cm-content'],
    [/decode-\w+\.js/, 'DeploymentSpec'],
  ] as const) {
    assert.ok(!main.includes(content));
    assert.ok((await text(name.exec(main)![0])).includes(content));
  }
  assert.match(await text('licenses.txt'), /^===== @lezer\/common /m);
});

test("a member's URL cannot loosen the content security policy", async () => {
  const policy = String((await request('/ui/'))?.['Content-Security-Policy']);
  assert.match(policy, /connect-src 'self' https:\/\/a\.example:2379;/);
  assert.doesNotMatch(policy, /unsafe|\*/);
});

test('other paths and methods get no file', async () => {
  assert.equal(await request('/uid'), undefined);
  assert.equal((await request('/ui'))?.['Location'], 'ui/');
  assert.equal((await request('/ui/../package.json'))?.['status'], 404);
  assert.equal((await request('/ui/', 'POST'))?.['status'], 405);
});
