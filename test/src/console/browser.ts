import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { Child } from '../harness/child.ts';
import { command } from '../harness/process.ts';

export class ConsolePage {
  readonly page: Page;
  /** Uncaught exceptions and violations of the content security policy. */
  readonly errors: string[] = [];

  constructor(page: Page) {
    this.page = page;
    page.on('pageerror', (error) => this.errors.push(String(error.stack)));
    page.on(
      'console',
      (message) => /Content Security Policy|Trusted/.test(message.text()) && this.errors.push(message.text()),
    );
  }

  static async open(browser: Browser, url: string): Promise<ConsolePage> {
    const ui = new ConsolePage(await browser.newPage({ viewport: { width: 1360, height: 860 } }));
    await ui.page.goto(url);
    return ui;
  }

  async go(route: string): Promise<void> {
    await this.page.goto(new URL(`#/${route}`, this.page.url()).href);
  }

  sees(text: string | RegExp): Promise<void> {
    return this.page.getByText(text).first().waitFor();
  }

  click(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).last().click();
  }

  async fill(label: string, text: string): Promise<void> {
    const field = this.page.getByLabel(label, { exact: true });
    if (label !== 'Value') return field.fill(text);
    // The editor learns only later of a selection that a script makes.
    await field.press('ControlOrMeta+a');
    await this.page.keyboard.insertText(text);
  }

  item(name: string): Locator {
    return this.page.getByRole('treeitem', { name, exact: true });
  }

  /** Fills in the open dialog, and waits until it has succeeded. */
  async submit(fields: Readonly<Record<string, string>> = {}): Promise<void> {
    for (const [label, text] of Object.entries(fields)) await this.fill(label, text);
    await this.page.locator('dialog [type=submit]').click();
    // The sign-in form can appear beside it for a moment.
    await this.page.locator('dialog').first().waitFor({ state: 'detached' });
  }

  /** Submits the open dialog, and waits for the text with which it refuses. */
  async isRefused(fields: Readonly<Record<string, string>>, text: string | RegExp): Promise<void> {
    for (const [label, value] of Object.entries(fields)) await this.fill(label, value);
    await this.page.locator('dialog [type=submit]').click();
    await this.page.locator('dialog').getByRole('alert').getByText(text).waitFor();
  }

  /** Does something that makes the browser ask a question, and replies. @returns the question's type and text */
  async reply(reply: 'accept' | 'dismiss', cause: () => Promise<unknown>): Promise<string> {
    const replied = this.page.waitForEvent('dialog').then(async (question) => {
      await question[reply]();
      return `${question.type()} ${question.message()}`;
    });
    return (await Promise.all([replied, cause()]))[0];
  }

  /** Holds back the requests to a path whose body matches, from now until `release`. */
  async hold(path: string, body = /^/): Promise<{ arrived: Promise<void>; release(): void }> {
    let [arrive, release] = [(): void => {}, (): void => {}];
    const arrived = new Promise<void>((resolve) => (arrive = resolve));
    const released = new Promise<void>((resolve) => (release = resolve));
    await this.page.route(`**${path}`, async (route) => {
      if (body.test(route.request().postData() ?? '')) {
        arrive();
        await released;
      }
      await route.fallback();
    });
    return { arrived, release };
  }

  /** Chooses a file in the import dialog, and asks for the review. */
  async reviewImport(buffer: Buffer): Promise<void> {
    await this.page
      .getByLabel('File', { exact: true })
      .setInputFiles({ name: 'keys.yaml', mimeType: 'text/plain', buffer });
    await this.click('Review changes');
  }

  /** Saves screenshots of both themes and of a phone, if QUORATE_SCREENSHOTS names a directory. */
  async capture(name: string): Promise<void> {
    const directory = process.env['QUORATE_SCREENSHOTS'];
    if (directory === undefined) return;
    for (const [suffix, colorScheme, width] of [
      ['-phone', 'light', 390],
      ['-dark', 'dark', 1360],
      ['', 'light', 1360],
    ] as const) {
      await this.page.emulateMedia({ colorScheme });
      await this.page.setViewportSize({ width, height: 860 });
      await this.page.screenshot({
        path: join(directory, `${name}${suffix}.png`),
        fullPage: true,
        caret: 'initial',
      });
    }
  }
}

export async function startEtcdctlUi(
  args: readonly string[],
): Promise<{ url: URL; stop(): Promise<unknown> }> {
  const child = new Child([process.execPath, command('etcdctl'), 'ui', '--dial-timeout=20s', ...args]);
  await child.waitFor('the URL', () => child.stdout.includes('\n'));
  return {
    url: new URL(child.stdout.slice(0, child.stdout.indexOf('\n'))),
    stop: () => child.end('SIGTERM'),
  };
}
