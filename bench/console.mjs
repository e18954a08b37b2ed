// Time until the console's key browser shows its first screen on a member with a million keys, and the slowest read of
// another client meanwhile. After `npm run build`: node bench/console.mjs
import { EtcdClient } from '@quorate/client';
import { PutRequest, RequestOp } from '@quorate/proto';
import { launchBrowser } from '../test/dist/console/browser.js';
import { sleep, TestCluster } from '../test/dist/harness/cluster.js';

const KEYS = 1_000_000;
const BATCH_KEYS = 2_000;
const ROUNDS = 5;
/** A route, and the last row that fits on its first screen. */
const SCREENS = [
  ['top level', 'keys', '/nested/'],
  ['folder of 500,000 keys', 'keys?prefix=/flat/', '0000020'],
  ['link to its last key', 'keys?key=/flat/0499999', '0499999'],
  ['folder of 500 folders', 'keys?prefix=/nested/', '0520/'],
];

function put(index) {
  const name = String(index).padStart(7, '0');
  const key = index < KEYS / 2 ? `/flat/${name}` : `/nested/${name.slice(0, 4)}/${name}`;
  return RequestOp.create({
    requestPut: PutRequest.create({ key: Buffer.from(key), value: Buffer.alloc(32) }),
  });
}

async function timed(work) {
  const startedMs = performance.now();
  await work();
  return Math.round(performance.now() - startedMs);
}

/** Runs in the page, so that the time excludes the driver's delays. */
function timeOfRow(row) {
  return (
    [...document.querySelectorAll('[role=treeitem] span')].some((item) => item.textContent === row) &&
    performance.now()
  );
}

const cluster = await TestCluster.start({ kinds: ['ours'], args: [`--max-txn-ops=${BATCH_KEYS}`] });
const [{ clientURL }] = cluster.members;
const client = new EtcdClient({ endpoints: [clientURL] });
let browser;
try {
  browser = await launchBrowser();
  for (let first = 0; first < KEYS; first += BATCH_KEYS) {
    await client.kv.txn({ success: Array.from({ length: BATCH_KEYS }, (_, index) => put(first + index)) });
  }
  for (const [name, route, row] of SCREENS) {
    const times = [];
    let slowestReadMs = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const page = await browser.newPage();
      const load = async () => {
        await page.goto(`${clientURL}/ui/#/${route}`, { waitUntil: 'commit' });
        times.push(Math.round(await (await page.waitForFunction(timeOfRow, row)).jsonValue()));
      };
      const read = async () => {
        for (; times.length === round; await sleep(10))
          slowestReadMs = Math.max(slowestReadMs, await timed(() => client.kv.get('probe')));
      };
      await Promise.all([load(), read()]);
      await page.close();
    }
    console.log(`${name}: ${times.sort((a, b) => a - b).join(', ')} ms; slowest read ${slowestReadMs} ms`);
  }
} finally {
  client.close();
  await Promise.all([browser?.close(), cluster.dispose()]);
}
