// Runs the operations guides as written, one after the other, on one cluster with mutual TLS and authentication.
// Each host of the guides has its own network and files (hosts/network.sh). This file causes each guide's incident.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { DOCS, examplesOf, Hosts, skip, textOf } from './hosts.ts';
import { quote } from './shell.ts';

const MEMBERS = ['m1', 'm2', 'm3'];

/** Follows the steps of the first guide to which the guide for a new member refers. */
async function install(hosts: Hosts, host: string): Promise<void> {
  for (const example of examplesOf('CLUSTER.md'))
    if (example.host === 'all' && !example.command.startsWith('systemctl'))
      await hosts.type({ ...example, host });
}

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

const LOSE_DISK = 'systemctl crash && rm -r /var/lib/quorate';
const UNTIL_PROMOTED = 'until members=$(etcdctl member list) && ! grep true$ <<<$members; do sleep 0.2; done';

/** What happens before each guide begins, in the order in which they run. */
const INCIDENTS: Record<string, (hosts: Hosts) => Promise<void>> = {
  'CLUSTER.md': async () => {},
  'BACKUP.md#Back up a cluster continuously': async () => {},
  'emergencies/LOST-MEMBER.md#Replace the member': (hosts) => hosts.run(['m3'], LOSE_DISK),
  'emergencies/LOST-CLUSTER.md#Restore from the archive': async (hosts) => {
    await hosts.run(['admin'], 'etcdctl put /app/color green');
    const archived = `until etcdutl archive list file:///mnt/archive/prod -w json | grep '"lastRevision":3}'; do sleep 0.5; done`;
    await hosts.run(['m1'], archived);
    await hosts.run(MEMBERS, LOSE_DISK);
  },
  'emergencies/LOST-QUORUM.md': (hosts) => hosts.run(['m2', 'm3'], LOSE_DISK),
  'MEMBERS.md#Add a member': async () => {},
  'MEMBERS.md#Retire a member': async () => {},
  'emergencies/LOST-MEMBER.md#If members were reverted': async (hosts) => {
    // Stopping the members would add entries and take longer. A copy of an idle member is as good as a VM snapshot.
    await hosts.run(['m2', 'm3'], 'cp -a /var/lib/quorate /var/lib/earlier');
    await hosts.run(['admin'], 'ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 etcdctl put /app/order-17 paid');
    await hosts.run(['m2', 'm3'], `${LOSE_DISK} && mv /var/lib/earlier /var/lib/quorate`);
    await hosts.run(['m1'], 'systemctl stop quorate');
    await hosts.run(['m2', 'm3'], 'systemctl start --no-block quorate');
    await hosts.run(
      ['admin'],
      'until ETCDCTL_ENDPOINTS=https://10.0.0.2:2379 etcdctl put /app/order-18 new; do sleep 0.2; done',
    );
    await hosts.run(['m1'], 'systemctl start --no-block quorate');
  },
  // The small quota is for the next guide, and takes effect when this one restarts m1.
  'UPGRADE.md': (hosts) => hosts.run(['m1'], 'echo ETCD_QUOTA_BACKEND_BYTES=8000000 >>/etc/default/quorate'),
  'emergencies/FULL.md': (hosts) =>
    hosts.run(
      ['admin'],
      `for n in $(seq 20); do
        printed=$(yes | head -c 1000000 | ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 etcdctl put /jobs/$n 2>&1) || break
      done; echo "$printed"; [[ $printed = *'database space exceeded'* ]]`,
    ),
  'MEMBERS.md#Move a member': async () => {},
  'emergencies/DIAGNOSE.md': (hosts) => hosts.run(['m2'], 'systemctl crash'),
};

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
  const hosts = new Hosts(MEMBERS);
  t.after(() => hosts.end());
  await hosts.create();
  for (const [guide, causeIncident] of Object.entries(INCIDENTS)) {
    const began = performance.now();
    await causeIncident(hosts);
    for (const example of examplesOf(guide)) {
      await hosts.type(example);
      if (example.host === 'm4' && example.command.startsWith('name=')) await install(hosts, 'm4');
      if (guide === 'MEMBERS.md#Move a member' && example.command === 'systemctl stop quorate')
        await hosts.run(['m3'], 'ip address flush dev eth0 && ip address add 10.0.0.13/24 dev eth0');
    }
    await hosts.run(['admin'], UNTIL_PROMOTED);
    t.diagnostic(`${guide}: ${Math.round((performance.now() - began) / 1000)} s`);
  }
  // This comes last, because the guides show revisions and the job writes an unknown number of them.
  await runScheduledJob(hosts);
});
