// Performs an outage: the events, the end of the faults, and then the advice, until the cluster is whole or no advice is left.
import { Cluster } from './cluster.ts';
import { Events } from './events.ts';
import type { Ending } from './judge.ts';
import { REMEDIES, type RemedyName, type Situation } from './remedies.ts';
import { parseOutage } from './script.ts';
import type { OutageSite } from './site.ts';

/** How long the operator waits for the cluster after an event. It is longer than a member waits for its files. */
const BETWEEN_EVENTS_MS = 40_000;
/** The same before each remedy. It also covers a liveness probe, a restart, and five members that join in turn. */
const PATIENCE_MS = 60_000;
/** A member that exited this recently is in a crash loop, not waiting. Its supervisor reports that, so doctor need not. */
const CRASH_LOOP_MS = 20_000;
const MAX_HELP = 6;

/** @throws Error (rejects) if the cluster cannot be founded */
export async function performOutage(
  site: OutageSite,
  script: string,
  trace: (line: string) => void,
  maxHelp: number = MAX_HELP,
): Promise<Ending> {
  const { setup, events: steps } = parseOutage(script);
  const cluster = new Cluster(site, setup.size);
  cluster.start(cluster.hosts);
  const backup = (await cluster.serves(cluster.hosts, PATIENCE_MS)) && (await cluster.saveSnapshot(0));
  if (!backup) throw new Error(`the cluster does not start: ${cluster.idle.map((host) => site.log(host))}`);
  if (setup.hasWitness && !(await cluster.isProtected(PATIENCE_MS)))
    throw new Error('the pair does not register');
  await cluster.write();

  const events = new Events(cluster, backup);
  for (const [at, step] of steps.entries()) {
    // Do not wait after a partition, because it changes nothing by lasting longer.
    if (at > 0 && steps[at - 1]!.verb !== 'cut') await cluster.serves(events.reachable, BETWEEN_EVENTS_MS);
    events.checkLastCopy();
    trace(`${step.verb} ${step.hosts} ${step.variant}`);
    await events[step.verb](step);
  }
  await events.stopFaults();
  trace('the faults have stopped');

  const help: RemedyName[] = [];
  const unreported = new Set<number>();
  let words = '';
  let waitsInDoubt = 0;
  while (!(await cluster.serves(cluster.hosts, PATIENCE_MS))) {
    events.checkLastCopy();
    const [{ idle }, findings] = [cluster, await site.doctor()];
    const logs = cluster.hosts.map((host) => site.log(host));
    words = [`doctor: ${findings}`, ...idle.map((host) => `m${host}: ${logs[host]}`)].join('\n');
    trace(words);
    const unnamed = idle.filter((host) => !names(findings, host, site.peerUrl(host)));
    // Without a quorum every host is idle, and doctor names only the causes.
    if (cluster.endpoint !== undefined || unnamed.length === idle.length)
      for (const host of unnamed)
        if (site.nowMs() - site.exitedAtMs(host) > CRASH_LOOP_MS) unreported.add(host);
    const told = (advice: RegExp): number[] => {
      const hosts = idle.filter((host) => advice.test(logs[host]!));
      return hosts.length === 0 && advice.test(findings) ? idle : hosts;
    };
    const remedy = help.length < maxHelp && (await applyRemedy({ cluster, events, backup, told, words }));
    if (!remedy) break;
    trace(`remedy: ${remedy}`);
    help.push(remedy);
    if (remedy === 'give up newer writes' && !/has applied writes/.test(words)) waitsInDoubt++;
  }
  events.checkLastCopy();

  const views = [...cluster.views.values()].map(({ keys }) => new Set(keys));
  const lost = [...cluster.owed].filter((key) => views.some((keys) => !keys.has(key)));
  const discarded = lost.filter((key) => !events.destroyed.has(key));
  const { endedLastCopy } = events;
  const ending = {
    idle: cluster.idle,
    help,
    unreported: [...unreported],
    lost,
    discarded,
    endedLastCopy,
    waitsInDoubt,
    words,
  };
  if (!setup.hasWitness) return ending;
  const mayRegister = ending.idle.length === 0 && events.withoutWitness.length === 0;
  return {
    ...ending,
    writtenAlone: lost.filter((key) => cluster.writtenAlone.has(key)),
    staysUnprotected: mayRegister && !(await becomesProtected(cluster, steps)),
  };
}

/** Old members that serve together again leave their retired record to the operator. */
async function becomesProtected(cluster: Cluster, steps: readonly { verb: string }[]): Promise<boolean> {
  if (await cluster.isProtected(PATIENCE_MS)) return true;
  const hasOldVolumes = /(recover|restore).*return|cut.*(recover|restore)/.test(
    steps.map(({ verb }) => verb).join(),
  );
  if (!hasOldVolumes || !(await cluster.site.doctor()).includes('old members still serve together'))
    return false;
  cluster.site.deleteRetiredRecords();
  return cluster.isProtected(PATIENCE_MS);
}

const names = (findings: string, host: number, peerUrl: string): boolean =>
  findings.includes(`m${host}`) || findings.includes(`//${new URL(peerUrl).hostname}:`);

async function applyRemedy(situation: Situation): Promise<RemedyName | undefined> {
  for (const [name, remedy] of Object.entries(REMEDIES)) {
    const work = remedy(situation);
    if (work === undefined) continue;
    await work;
    return name as RemedyName;
  }
  return undefined;
}
