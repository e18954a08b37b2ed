// Runs the operations guides, one after the other, on one cluster with mutual TLS and authentication.
// Each host of the guides has its own network and files (hosts/network.sh). This file causes each guide's incident.
import type { TestContext } from 'node:test';
import type { Example } from './console-blocks.ts';
import { examplesOf, Hosts } from './hosts.ts';

/** The cluster on which the guides run. The guides' incidents spare m1, and strike either one vote or all the others. */
export interface Site {
  readonly members: readonly string[];
  /** The member that is down in the guide to diagnosis. */
  readonly suspect: string;
  /** The commands of a guide, and what they print on this cluster. */
  examplesOf(guide: string): Example[];
  /** Leaves m1 running without a quorum, and m3 without its disk. */
  loseQuorum(hosts: Hosts): Promise<void>;
  /** Takes images of the majority without m1. */
  saveImages(hosts: Hosts): Promise<void>;
  /** Stops that majority, and puts the images back. */
  revert(hosts: Hosts): Promise<void>;
  /** A command that ends once the cluster can survive a failure again. */
  readonly untilSafe: string;
}

export const LOSE_DISK = 'systemctl crash && rm -r /var/lib/quorate';
export const UNTIL_PROMOTED =
  'until members=$(etcdctl member list) && ! grep true$ <<<$members; do sleep 0.2; done';

export const THREE_MEMBERS: Site = {
  members: ['m1', 'm2', 'm3'],
  suspect: 'm2',
  examplesOf,
  loseQuorum: (hosts) => hosts.run(['m2', 'm3'], LOSE_DISK),
  // Stopping the members would add entries and take longer. A copy of an idle member is as good as a VM snapshot.
  saveImages: (hosts) => hosts.run(['m2', 'm3'], 'cp -a /var/lib/quorate /var/lib/earlier'),
  async revert(hosts) {
    await hosts.run(['m2', 'm3'], `${LOSE_DISK} && mv /var/lib/earlier /var/lib/quorate`);
    await hosts.run(['m1'], 'systemctl stop quorate');
  },
  untilSafe: UNTIL_PROMOTED,
};

/** Follows the steps of the first guide to which the guide for a new member refers. */
async function install(hosts: Hosts, site: Site, host: string): Promise<void> {
  for (const example of site.examplesOf('CLUSTER.md'))
    if (example.host === 'all' && !example.command.startsWith('systemctl'))
      await hosts.type({ ...example, host });
}

/** What happens before each guide begins, in the order in which they run. */
export const INCIDENTS: Record<string, (hosts: Hosts, site: Site) => Promise<void>> = {
  'CLUSTER.md': async () => {},
  'BACKUP.md#Back up a cluster continuously': async () => {},
  'emergencies/LOST-MEMBER.md#Replace the member': (hosts) => hosts.run(['m3'], LOSE_DISK),
  'emergencies/LOST-CLUSTER.md#Restore from the archive': async (hosts, { members }) => {
    await hosts.run(['admin'], 'etcdctl put /app/color green');
    const archived = `until etcdutl archive list file:///mnt/archive/prod -w json | grep '"lastRevision":3}'; do sleep 0.5; done`;
    await hosts.run(['m1'], archived);
    await hosts.run(members, LOSE_DISK);
  },
  'emergencies/LOST-QUORUM.md': (hosts, site) => site.loseQuorum(hosts),
  'MEMBERS.md#Add a member': async () => {},
  'MEMBERS.md#Retire a member': async () => {},
  'emergencies/LOST-MEMBER.md#If members were reverted': async (hosts, site) => {
    await site.saveImages(hosts);
    await hosts.run(['admin'], 'ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 etcdctl put /app/order-17 paid');
    await site.revert(hosts);
    await hosts.run(site.members.slice(1), 'systemctl start --no-block quorate');
    await hosts.run(
      ['admin'],
      'until ETCDCTL_ENDPOINTS=https://10.0.0.3:2379 etcdctl put /app/order-18 new; do sleep 0.2; done',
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
  'emergencies/DIAGNOSE.md': (hosts, { suspect }) => hosts.run([suspect], 'systemctl crash'),
};

export async function followGuides(t: TestContext, site: Site): Promise<Hosts> {
  const hosts = new Hosts(site.members);
  t.after(() => hosts.end());
  await hosts.create();
  for (const [guide, causeIncident] of Object.entries(INCIDENTS)) {
    const began = performance.now();
    await causeIncident(hosts, site);
    for (const example of site.examplesOf(guide)) {
      await hosts.type(example);
      if (example.host === 'm4' && example.command.startsWith('name=')) await install(hosts, site, 'm4');
      if (guide === 'MEMBERS.md#Move a member' && example.command === 'systemctl stop quorate')
        await hosts.run(['m3'], 'ip address flush dev eth0 && ip address add 10.0.0.13/24 dev eth0');
    }
    await hosts.run(['admin'], site.untilSafe);
    t.diagnostic(`${guide}: ${Math.round((performance.now() - began) / 1000)} s`);
  }
  return hosts;
}
