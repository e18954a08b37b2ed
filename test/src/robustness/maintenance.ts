// Runs maintenance at any time, even during faults: defragments, compacts, compares hashes and saves snapshots. Every hash and
// every snapshot is checked against the revision log.
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EtcdClient } from '@quorate/client';
import { KeyValue } from '@quorate/proto';
import { Draw, requests } from '@quorate/simulator';
import { sleep } from '../harness/cluster.ts';
import { hashOfRevisions, type StoredRevision } from '../harness/hash-kv.ts';
import { command } from '../harness/process.ts';
import type { RobustCluster } from './cluster.ts';
import { run } from './commands.ts';
import type { RobustMember } from './member.ts';
import { describe, outcomeOf } from './outcomes.ts';
import type { World } from './world.ts';

const PAUSE_MEAN_MS = 400;
/** Defragmentations and snapshots may have to wait for a slow disk or a reader that takes its time. */
const LONG_TIMEOUT_MS = 10_000;
/** The maintainers take turns with automatic compaction, which would otherwise find nothing to do. */
const COMPACTION_TURN_MS = 30_000;
const SHA256_BYTES = 32;
/** A compaction frees overwritten values, and 3 MiB of them are hundreds of pages at once. */
const BALLAST_WRITES = 12;
const BALLAST_BYTES = 256 * 1024;
const WEIGHTS = {
  fill: 0.7,
  defragment: 3,
  compact: 2,
  hashKv: 4,
  hash: 1,
  status: 1,
  alarms: 1,
  snapshot: 2,
  slowSnapshot: 1,
  abandonedSnapshot: 1,
} as const;
type Kind = keyof typeof WEIGHTS;

/** Compacts up to a revision that a watcher has seen. Otherwise the revision log would have a gap. */
export async function compact(
  world: World,
  cluster: RobustCluster,
  request: { readonly revision: number; readonly physical: boolean },
): Promise<void> {
  if (request.revision <= world.compactionAsked) return;
  // Go 3.4.23 removes a deletion at the very revision, which a watch may still ask for (etcd-io/etcd#18089).
  if (world.hasGoMembers && world.log.at(request.revision).some(({ deleted }) => deleted)) return;
  world.compactionAsked = request.revision;
  await cluster.call(cluster.members, (client, timeoutMs) => client.kv.compact(request, { timeoutMs }));
  world.count('compaction');
}

/** The newest whole snapshot of each member. */
export class Snapshots {
  readonly #world: World;
  readonly #directory: string;
  readonly #files = new Map<string, string>();

  constructor(world: World, directory: string) {
    this.#world = world;
    this.#directory = join(directory, 'snapshots');
    mkdirSync(this.#directory);
  }

  /** Stores a snapshot that a member has sent completely. */
  add({ name }: RobustMember, bytes: Buffer): void {
    const content = bytes.subarray(0, -SHA256_BYTES);
    const sum = createHash('sha256').update(content).digest();
    if (!sum.equals(bytes.subarray(-SHA256_BYTES)))
      this.#world.report('snapshot', `${name} sent ${bytes.length} bytes that do not fit their sum`);
    writeFileSync(this.fileFor(name), bytes);
  }

  /** Where to put a snapshot that is to be judged. */
  fileFor(name: string): string {
    const file = join(this.#directory, `${name}.db`);
    this.#files.set(name, file);
    return file;
  }

  /** Restores all snapshots, and compares their contents with the revision log. */
  async judge(): Promise<void> {
    for (const [name, file] of this.#files) {
      const etcdutl = (...args: string[]): Promise<string> =>
        run(process.execPath, [command('etcdutl'), ...args]);
      try {
        await etcdutl('snapshot', 'restore', file, '--data-dir', join(this.#directory, name));
        const told = JSON.parse(await etcdutl('hashkv', file, '-w', 'json')) as {
          readonly hash: number;
          readonly hashRevision: number;
          readonly compactRevision: number;
        };
        judgeHash(this.#world, `the snapshot of ${name}`, told.hashRevision, told);
        this.#world.count('snapshot restored');
      } catch (error) {
        this.#world.report('snapshot', `that of ${name} cannot be restored: ${describe(error)}`);
      }
    }
  }
}

/** The records that are stored at `revision` after a compaction at `compactRevision`, in order. */
function storedAt({ log }: World, revision: number, compactRevision: number): StoredRevision[] {
  const kept = log.rangeAt('\0', '\0', revision).filter((event) => event.revision <= compactRevision);
  kept.sort((a, b) => a.revision - b.revision || a.sub - b.sub);
  const since = log.changes('\0', '\0', Math.max(compactRevision, 0) + 1, revision);
  // A tombstone holds nothing but the key; the revision that a watch shows is added to it.
  return [...kept, ...since].map((event) =>
    event.deleted
      ? { ...event, bytes: KeyValue.encode(KeyValue.create({ key: requests.bytes(event.key) })) }
      : event,
  );
}

function judgeHash(
  world: World,
  who: string,
  revision: number,
  { hash, compactRevision }: { readonly hash: number; readonly compactRevision: number },
): void {
  world.count('hash judged');
  const expected = hashOfRevisions(storedAt(world, revision, compactRevision));
  if (hash !== expected)
    world.report(
      'hash',
      `${who} has hash ${hash} at revision ${revision}, compacted at ${compactRevision}; the log has ${expected}`,
    );
}

export class Maintainer {
  readonly #world: World;
  readonly #cluster: RobustCluster;
  readonly #snapshots: Snapshots;
  readonly #draw: Draw;
  #stopped = false;

  constructor(world: World, cluster: RobustCluster, snapshots: Snapshots, number: number) {
    this.#world = world;
    this.#cluster = cluster;
    this.#snapshots = snapshots;
    this.#draw = new Draw(world.seed, 'maintenance', number);
  }

  stop(): void {
    this.#stopped = true;
  }

  async run(): Promise<void> {
    const first = this.#draw.pick(this.#cluster.members);
    await this.#attempt('fill', first, () => this.#fill(first));
    while (!this.#stopped) {
      await sleep(this.#draw.exponential(PAUSE_MEAN_MS));
      const kind = this.#draw.weighted<Kind>(WEIGHTS) ?? 'status';
      const member = this.#draw.pick(this.#cluster.members);
      await this.#attempt(kind, member, () => this.#do(kind, member));
    }
  }

  /** Compacts, and then hashes and defragments every member. */
  async visitAll(): Promise<void> {
    for (const member of this.#cluster.members)
      for (const kind of ['compact', 'hashKv', 'defragment'] as const)
        await this.#attempt(kind, member, () => this.#do(kind, member));
  }

  /** Members that are down or partitioned may refuse. Any other response is checked. */
  async #attempt(kind: Kind, member: RobustMember, act: () => Promise<void>): Promise<void> {
    const world = this.#world;
    const beganMs = world.nowMs();
    let outcome = 'ok';
    try {
      await act();
      world.count(`maintenance ${kind}`);
    } catch (error) {
      outcome = `${outcomeOf(error)} ${describe(error)}`;
      world.count(`maintenance ${outcome.replace(/[0-9.]+:[0-9]+/g, '…').slice(0, 70)}`);
    }
    world.trace(member.name, `${kind}: ${outcome} (${(world.nowMs() - beganMs).toFixed(0)} ms)`);
  }

  #do(kind: Kind, member: RobustMember): Promise<void> {
    switch (kind) {
      case 'fill':
        return this.#fill(member);
      case 'defragment':
        return this.#defragment(member);
      case 'compact':
        return this.#compact();
      case 'hashKv':
        return this.#hashKv(member);
      case 'snapshot':
      case 'slowSnapshot':
      case 'abandonedSnapshot':
        return this.#snapshot(member, kind);
      default:
        return this.#cluster.call([member], async ({ maintenance }, timeoutMs) => {
          if (kind === 'hash') await maintenance.hash(member.clientURL, { timeoutMs });
          else if (kind === 'alarms') await maintenance.alarmList({ timeoutMs });
          else await maintenance.status(member.clientURL, { timeoutMs });
        });
    }
  }

  /** Gives the next compactions and defragmentations something to do. */
  async #fill(member: RobustMember): Promise<void> {
    const world = this.#world;
    await this.#cluster.call(this.#cluster.members, async ({ kv }, timeoutMs) => {
      for (let write = 0; write < BALLAST_WRITES; write++) {
        const number = world.nextNumber();
        const value = `v${number}`.padEnd(BALLAST_BYTES, '.');
        const operation = world.begin(number, 'probe', 'ballast', 'any');
        operation.values = [value];
        try {
          const { header } = await kv.put('ballast', value, {}, { timeoutMs });
          operation.revision = header?.revision ?? 0;
          world.answers.change(operation, operation.revision);
          world.settle(operation, 'ok', `revision ${operation.revision}`);
        } catch (error) {
          world.settle(operation, outcomeOf(error), describe(error));
        }
      }
    });
    await this.#defragment(member);
  }

  async #compact(): Promise<void> {
    const isAutomaticTurn = this.#world.nowMs() % (2 * COMPACTION_TURN_MS) < COMPACTION_TURN_MS;
    if (isAutomaticTurn && this.#world.deployment.features.compaction) return;
    const draw = this.#draw;
    const revision = this.#world.log.last - draw.whole(0, draw.pick([0, 50, 500]));
    return compact(this.#world, this.#cluster, { revision, physical: draw.chance(0.5) });
  }

  /** Defragments one member or all, often with a compaction before, during or after. */
  async #defragment(member: RobustMember): Promise<void> {
    const draw = this.#draw;
    const members = draw.chance(0.3) ? this.#cluster.members : [member];
    const delayMs = draw.between(0, 60);
    const defragmented = members.map(async (one) => {
      await sleep(30);
      await this.#cluster.call([one], ({ maintenance }) =>
        maintenance.defragment(one.clientURL, { timeoutMs: LONG_TIMEOUT_MS }),
      );
    });
    const compacted = draw.chance(0.7) ? sleep(delayMs).then(() => this.#compact()) : undefined;
    await Promise.all([compacted, ...defragmented]);
  }

  async #hashKv(member: RobustMember): Promise<void> {
    const world = this.#world;
    const asked = this.#draw.chance(0.3) ? 0 : Math.max(1, world.log.last - this.#draw.whole(0, 100));
    const answer = await this.#cluster.call([member], ({ maintenance }, timeoutMs) =>
      maintenance.hashKv(member.clientURL, asked, { timeoutMs }),
    );
    const revision = asked > 0 ? asked : (answer.header?.revision ?? 0);
    world.later(() => judgeHash(world, member.name, revision, answer));
  }

  async #snapshot(member: RobustMember, manner: Kind): Promise<void> {
    const pieces: Uint8Array[] = [];
    const isWhole = await this.#cluster.call([member], async ({ maintenance }: EtcdClient) => {
      for await (const { blob } of maintenance.snapshot({ timeoutMs: LONG_TIMEOUT_MS })) {
        pieces.push(blob);
        if (manner === 'slowSnapshot') await sleep(this.#draw.between(0, 50));
        if (manner === 'abandonedSnapshot' && this.#draw.chance(0.3)) return false;
      }
      return true;
    });
    if (isWhole) this.#snapshots.add(member, Buffer.concat(pieces));
  }
}
