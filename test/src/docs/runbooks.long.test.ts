// Runs the operations guides as written, on three members.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { DOCS, examplesOf, type Hosts, skip, textOf } from './hosts.ts';
import { followGuides, INCIDENTS, THREE_MEMBERS } from './runbooks.ts';
import { quote } from './shell.ts';

/** Runs two instances of the guide's program, which is also valid JavaScript. test/package checks its types. */
async function runScheduledJob(hosts: Hosts): Promise<void> {
  const page = textOf('RECIPES.md#Run a scheduled job');
  const [, program = ''] = /^```ts\n(.*?)^```/ms.exec(page) ?? [];
  const script = `mkdir -p job/node_modules && cp pki/{ca.crt,app.crt,app.key} job && cd job &&
    ln -s /run/checkout node_modules/quorate && printf %s ${quote(program)} >job.mjs || exit
    untilTick() { until grep -qs '^wrote the report of' $1.log; do kill -0 $2 || { cat $1.log; exit 1; }; sleep 0.1; done; }
    node job.mjs >first.log 2>&1 & first=$!
    untilTick first $first
    node job.mjs >second.log 2>&1 & second=$!
    kill $first; wait $first || exit
    untilTick second $second
    kill $second; wait $second && [ -z "$(grep -h ^wrote *.log | sort | uniq -d)" ]`;
  await hosts.run(['admin'], `(${script})`);
}

/** These need other hosts, and have their own tests. */
const OTHER_CLUSTERS = ['TRIAL.md', 'TWO-MEMBERS.md'];

test('every command whose prompt names a host is run', () => {
  const pages = readdirSync(DOCS, { recursive: true, encoding: 'utf8' }).filter(
    (page) => page.endsWith('.md') && !OTHER_CLUSTERS.includes(page),
  );
  const shown = pages.flatMap(examplesOf).filter(({ host }) => host !== undefined);
  const run = Object.keys(INCIDENTS).flatMap(examplesOf);
  assert.deepEqual(run.map(({ command }) => command).sort(), shown.map(({ command }) => command).sort());
});

test('the commands of the operations guides print what they show', { skip, timeout: 600_000 }, async (t) => {
  const hosts = await followGuides(t, THREE_MEMBERS);
  // This comes last, because the guides show revisions and the job writes an unknown number of them.
  await runScheduledJob(hosts);
});
