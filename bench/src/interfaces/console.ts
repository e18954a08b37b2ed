// The time until the console's key browser shows its first screen.
import { launchBrowser } from '../../../test/dist/harness/chromium.js';
import { FIRST_FOLDER, keyAt, PREFIX } from './inputs.ts';
import type { Measure, Site } from './site.ts';

declare const document: { querySelectorAll(selector: string): Iterable<{ readonly textContent: string }> };

/** Runs in the page, so that the time excludes the driver's delays. */
function timeOfRow(row: string): number | false {
  const items = [...document.querySelectorAll('[role=treeitem] span')];
  return items.some(({ textContent }) => textContent === row) && performance.now();
}

async function firstViewMs(site: Site, route: string, row: string): Promise<number> {
  const browser = await site.shared('browser', async () => site.resources.use(await launchBrowser()));
  await using page = await browser.newPage();
  await page.goto(`${site.server.url}/ui/#/${route}`, { waitUntil: 'commit' });
  return Number(await (await page.waitForFunction(timeOfRow, row)).jsonValue());
}

/** @param screen a route, and a row of its first screen */
function view(name: string, screen: (lastKey: string) => [string, string]): Measure {
  return {
    name: `console, ${name}`,
    inputs: ['small', 'tiny', 'tenfold'],
    isQuorateOnly: true,
    run: (site) => firstViewMs(site, ...screen(keyAt(site.contents.keys - 1))),
  };
}

export const consoleViews: readonly Measure[] = [
  view('top level', () => ['keys', PREFIX]),
  view('folder of folders', () => [`keys?prefix=${PREFIX}`, '000/']),
  view('folder of keys', () => [`keys?prefix=${FIRST_FOLDER}`, '0020']),
  view('link to the last key', (key) => [`keys?key=${key}`, key.slice(FIRST_FOLDER.length)]),
];
