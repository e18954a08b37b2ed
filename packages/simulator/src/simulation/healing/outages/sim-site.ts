// The simulated machines as the hosts of an outage. A running member does not watch simulated files, so it is killed when its
// volume is removed.
import { LeaseGrantRequest } from '@quorate/proto';
import { dataPaths } from '@quorate/server/internal';
import { deletion, op, put } from '../../requests.ts';
import type { DiskImage } from '../../sim-node.ts';
import { SimWitness } from '../../sim-witness.ts';
import { runDoctor } from '../doctor.ts';
import type { HealWorld } from '../heal-world.ts';
import { saveBackup } from '../runbooks/sim-backup.ts';
import { SimSite } from '../runbooks/sim-site.ts';
import type { OutageSite, Restore, Setup } from './site.ts';

const DEFAULT_PATHS = dataPaths('/data', undefined);

export function simOutageSite(
  world: HealWorld,
  { size, hasWalDir, hasPeerTls, hasWitness }: Setup,
): OutageSite {
  const site = new SimSite(world);
  const machines = world.machines.slice(0, size);
  if (hasWalDir) for (const { node } of machines) node.flags = { walDir: '/wal' };
  if (hasWitness) {
    world.witness = new SimWitness(world);
    world.witness.calm();
  }
  const detached = new Map<number, DiskImage>();
  let cut: (readonly [number, number])[] = [];
  let serial = 0;

  /** Mounts another volume, or an empty one. @returns the one that was there */
  const swap = (host: number, volume?: DiskImage): DiskImage => {
    const machine = machines[host]!;
    machine.kill();
    const former = machine.node.image();
    if (volume === undefined) machine.node.wipe();
    else machine.node.mount(volume);
    return former;
  };

  const setAside = (host: number, path: string): void => {
    const { disk } = machines[host]!.node;
    if (disk.stat(path) !== undefined) disk.rename(path, `${path}.aside-${serial++}`);
  };

  return {
    outlivesVolume: false,
    peerUrl: (host) => site.peerUrl(host),
    start: (host, flags) => site.start(host, flags),
    stop: (host) => site.stop(host),
    command: (host, command) => site.command(host, command),
    put: (host, key) => site.put(host, key),
    read: (host) => site.read(host),
    pause: (delayMs) => site.pause(delayMs),
    log: (host) => (machines[host]!.isServing ? '' : site.lastWords(host)),
    exitedAtMs: (host) => machines[host]!.exitedAtMs,
    nowMs: () => world.scheduler.nowMs,
    doctor: async () => runDoctor(machines, !hasPeerTls),
    delete: (host, key) => site.propose(host, op('deleteRange', deletion(key))),

    async recover(host) {
      // `etcdutl recover` refuses such a WAL in a check of real files, before it runs the code that is simulated.
      if (!machines[host]!.lastWords.includes('belongs to another store')) await site.recover(host);
    },

    detach(host, { isRenewedAtStart }) {
      if (isRenewedAtStart) return machines[host]!.kill();
      detached.set(host, swap(host));
      machines[host]!.node.disk.fault = () => ({ code: 'EROFS' });
    },

    attach: (host) => void swap(host, detached.get(host)),

    replaceVolume(host) {
      const former = swap(host);
      return () => void swap(host, former);
    },

    moveAside(host, { keepsWal }) {
      const { node, paths } = machines[host]!;
      setAside(host, paths.memberDir);
      if (!keepsWal) setAside(host, paths.walDir);
      node.forgetStore();
    },

    useRestoredWal(host) {
      const { node, paths } = machines[host]!;
      setAside(host, paths.walDir);
      node.disk.rename(DEFAULT_PATHS.walDir, paths.walDir);
    },

    partition(hosts) {
      for (const link of cut) world.network.mend(...link);
      const others = [...machines.keys()].filter((host) => !hosts.includes(host));
      cut = hosts.flatMap((a) => others.flatMap((b) => [[a, b] as const, [b, a] as const]));
      for (const link of cut) world.network.cut(...link);
    },

    cutOffWitness(hosts) {
      world.witness?.cutOff.clear();
      for (const host of hosts) world.witness?.cutOff.add(machines[host]!.node);
    },

    deleteRetiredRecords: () => world.witness?.calm(),

    isProtected: async (host) => machines[host]!.node.member?.witnessStatus()?.state === 'protected',

    async lease(host, TTL) {
      const ID = BigInt(++serial);
      await site.propose(host, op('leaseGrant', LeaseGrantRequest.create({ ID, TTL })));
      await site.propose(host, op('put', put('leased', '', ID)));
    },

    async saveSnapshot(source): Promise<Restore | undefined> {
      const { member } = machines[source]!.node;
      if (member === undefined) return undefined;
      const restore = saveBackup(member);
      return async (host, initialCluster, { omitsWalDir }) => {
        const { node, paths } = machines[host]!;
        await restore({ node, paths: omitsWalDir ? DEFAULT_PATHS : paths }, initialCluster);
        node.markStore();
      };
    },
  };
}
