// A cluster, a client and a browser for one test.
import assert from 'node:assert/strict';
import { after, type TestContext } from 'node:test';
import { EtcdClient } from '@quorate/client';
import type { Browser } from 'playwright-core';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { launchBrowser } from '../harness/chromium.ts';
import { type MemberKind, TestCluster } from '../harness/cluster.ts';
import { ConsolePage } from './browser.ts';

export const ROOT = { User: 'root', Password: passwordOf('root') };

let browser: Promise<Browser> | undefined;
after(async () => (await browser)?.close());

/** Opens a page that is closed with the test, which fails if the page had an uncaught exception. */
export async function openConsole(t: TestContext, url: string): Promise<ConsolePage> {
  browser ??= launchBrowser();
  const ui = await ConsolePage.open(await browser, url);
  t.after(() => ui.page.close().then(() => assert.deepEqual(ui.errors, [])));
  return ui;
}

interface Options {
  readonly kinds?: readonly MemberKind[];
  readonly args?: readonly string[];
  readonly hasAuth?: boolean;
}

export async function startCluster(t: TestContext, { kinds = ['ours'], args = [], hasAuth }: Options = {}) {
  const cluster = await TestCluster.start({ kinds: [...kinds], args: [...CHEAP_BCRYPT, ...args] });
  const member = cluster.members[0]!;
  const client = new EtcdClient({
    endpoints: cluster.members.map(({ clientURL }) => clientURL),
    ...(hasAuth && { username: ROOT.User, password: ROOT.Password }),
  });
  t.after(async () => {
    await client.close();
    await cluster.dispose();
  });
  if (hasAuth) {
    const session = Session.connect(member);
    await session.enableAuth().finally(() => session.close());
  }
  return { cluster, member, client };
}

/** With `hasAuth`, the page is signed in as root. */
export async function startConsole(t: TestContext, options: Options = {}) {
  const started = await startCluster(t, options);
  const ui = await openConsole(t, `${started.member.clientURL}/ui/`);
  if (options.hasAuth) await ui.submit(ROOT);
  await ui.sees('Connected to');
  return { ...started, ui };
}
