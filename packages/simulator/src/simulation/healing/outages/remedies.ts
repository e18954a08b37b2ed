// How the operator of an outage acts on the advice of `doctor` and the logs. The operator knows which volumes are lost, and does
// nothing that the advice does not ask for.
import type { Cluster, Snapshot } from './cluster.ts';
import type { Events } from './events.ts';

export interface Situation {
  readonly cluster: Cluster;
  readonly events: Events;
  readonly backup: Snapshot;
  /**
   * The hosts that do not serve and whose log matches the pattern `words`. If there are none, but the pattern matches doctor's
   * findings, all hosts that do not serve.
   */
  told(words: RegExp): number[];
  /** The text of doctor's findings and of the logs. */
  readonly words: string;
}

/** @returns undefined if no advice asks for this remedy, or if the condition that the advice states does not hold */
type Remedy = (situation: Situation) => Promise<unknown> | undefined;

const MOVE_ASIDE =
  /(To join that cluster|To keep their data|To rejoin|To take it)[^.]*, (or )?(stop this member, )?move .* aside/;

const survivorsOf = ({ hosts, held }: Cluster): number[] =>
  hosts.filter((host) => held[host]!.length > 0).sort((a, b) => held[b]!.length - held[a]!.length);

function moveAside(cluster: Cluster, hosts: readonly number[], options: { readonly keepsWal: boolean }) {
  if (hosts.length === 0) return undefined;
  return cluster.restart(hosts, (host) => {
    cluster.site.moveAside(host, options);
    cluster.held[host] = [];
  });
}

/** The actions that the operator can take. The first one that applies is used. */
export const REMEDIES = {
  'give up newer writes': ({ cluster, told }) =>
    moveAside(cluster, told(/stop this member, run \\?"mv /), { keepsWal: true }),

  'move data aside': ({ cluster, told, words }) => {
    const restored = cluster.hosts.filter((host) =>
      words.includes(`${cluster.site.peerUrl(host)} was restored from a backup, but a restored minority`),
    );
    return moveAside(cluster, restored.length > 0 ? restored : told(MOVE_ASIDE), { keepsWal: false });
  },

  'use the restored WAL': ({ cluster, told }) => {
    const hosts = told(/move (those|the \.wal files) in \S+\/member\/wal to/);
    return hosts.length > 0 ? cluster.restart(hosts, (host) => cluster.site.useRestoredWal(host)) : undefined;
  },

  'put the files back': ({ cluster, events, told }) => {
    const hosts = told(/put them back/i).filter((host) => events.unmounted.delete(host));
    return hosts.length > 0 ? cluster.restart(hosts) : undefined;
  },

  restart: ({ cluster, told }) => {
    const hosts = told(/restart it to join again/);
    return hosts.length > 0 ? cluster.restart(hosts) : undefined;
  },

  'replace a member': ({ cluster, told }) => {
    const [host] = told(/replace this one|replace it/);
    if (host === undefined || cluster.endpoint === undefined) return undefined;
    return cluster.replace(host, () => cluster.site.moveAside(host, { keepsWal: false }));
  },

  recover: ({ cluster, told }) => {
    const survivors = survivorsOf(cluster);
    if (cluster.endpoint !== undefined || survivors.length === 0) return undefined;
    const isAdvised = told(/etcdutl recover|--force-new-cluster/).length > 0;
    return isAdvised ? cluster.recover(survivors[0]!, survivors) : undefined;
  },

  'save and restore': ({ cluster, told }) => {
    const [host] = told(
      /save a snapshot before you stop it|snapshot save( --consistency s)?\\?" before you stop it/,
    );
    if (host === undefined || cluster.endpoint !== undefined) return undefined;
    return cluster.saveSnapshot(host).then((saved) => saved && cluster.restore(cluster.hosts, saved));
  },

  'restore the backup': ({ cluster, backup, told }) => {
    const isAdvised = told(/snapshot restore|no peer has a cluster to join/).length > 0;
    const losesNothing = cluster.held.flat().every((key) => backup.keys.includes(key));
    return isAdvised && losesNothing ? cluster.restore(cluster.hosts, backup) : undefined;
  },
} satisfies Record<string, Remedy>;

export type RemedyName = keyof typeof REMEDIES;
