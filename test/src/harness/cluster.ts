// Clusters of real processes, of Quorate and of Go etcd.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@quorate/base/testing';
import { initialCluster, type MemberKind, TestMember } from './member.ts';
import { temporaryDirectory } from './process.ts';

export { GatewayError, programOf } from './member.ts';
export { eventually, type MemberKind, sleep, TestMember };

export interface ClusterOptions {
  readonly kinds: readonly MemberKind[];
  readonly args?: readonly string[];
  /** For Quorate members only. */
  readonly ourArgs?: readonly string[];
  /** Replaces the command of the Quorate members. */
  readonly ourProgram?: TestMember['program'];
}

export class TestCluster {
  readonly members: TestMember[] = [];
  readonly #directory = temporaryDirectory();
  readonly #args: readonly string[];
  readonly #ourArgs: readonly string[];

  constructor(args: readonly string[], ourArgs: readonly string[] = []) {
    this.#args = args;
    this.#ourArgs = ourArgs;
  }

  /** Starts a static cluster and waits until every member serves. */
  static async start(options: ClusterOptions): Promise<TestCluster> {
    const cluster = new TestCluster(options.args ?? [], options.ourArgs);
    for (const kind of options.kinds) await cluster.make(kind);
    for (const member of cluster.members) {
      if (member.kind === 'ours') member.program = options.ourProgram;
      cluster.startMember(member, 'new');
    }
    try {
      await cluster.healthy();
    } catch (error) {
      await cluster.dispose();
      throw error;
    }
    return cluster;
  }

  async make(kind: MemberKind): Promise<TestMember> {
    const name = `m${this.members.length + 1}`;
    const member = await TestMember.create(name, kind, join(this.#directory.path, name));
    this.members.push(member);
    return member;
  }

  startMember(
    member: TestMember,
    state: 'new' | 'existing',
    list: readonly TestMember[] = this.members,
    more: readonly string[] = [],
  ): void {
    const ours = member.kind === 'ours' ? this.#ourArgs : [];
    member.start([...initialCluster(list, state), ...this.#args, ...ours, ...more]);
  }

  /** Founds the cluster as if `absent` had answered the others as an empty founder, and had then stopped. */
  async foundWithout(absent: TestMember): Promise<void> {
    const others = this.members.filter((member) => member !== absent);
    let standing: object | undefined;
    const standIn = createServer(async ({ url }, response) => {
      if (url === '/self-heal' && standing === undefined) {
        const seen = await fetch(`${others[0]!.peerURL}${url}`).then(
          (answer) => answer.json().catch(() => ({})) as Promise<object>,
          () => ({}),
        );
        if ('founds' in seen) standing = { ...seen, token: absent.name };
      }
      if (url === '/self-heal' && standing !== undefined) response.end(JSON.stringify(standing));
      else response.destroy();
    });
    await once(standIn.listen(absent.peerPort, '127.0.0.1'), 'listening');
    try {
      for (const member of others) this.startMember(member, 'new');
      await this.healthy(others);
    } finally {
      standIn.close().closeAllConnections();
    }
  }

  /** Adds a member to the running cluster and starts it. */
  async add(kind: MemberKind, options: { readonly learner?: boolean } = {}): Promise<TestMember> {
    const others = this.live();
    const asked = others[0] as TestMember;
    const member = await this.make(kind);
    // With the strict check, a cluster requires its members to have been healthy for some seconds first.
    await eventually(`adding ${member.name}`, 15_000, async () => {
      await asked.call('cluster/member/add', {
        peerURLs: [member.peerURL],
        isLearner: options.learner ?? false,
      });
      return true;
    });
    this.startMember(member, 'existing', [...others, member]);
    await this.healthy([member]);
    return member;
  }

  /** Removes a member from the cluster through another member, and stops it. */
  async remove(member: TestMember): Promise<void> {
    const other = this.live().find((one) => one !== member) as TestMember;
    const { id } = await member.status();
    await eventually(`${member.name} to leave`, 20_000, async () => {
      const members = await other.members();
      if (!members.some(({ ID }) => ID === id)) return true;
      await other.call('cluster/member/remove', { ID: id });
      return undefined;
    });
    await member.end('SIGKILL');
  }

  /** Gives a member a new identity and an empty data directory, as a rollback does. The caller starts it as `existing`. */
  async replace(member: TestMember): Promise<void> {
    await this.remove(member);
    this.wipe(member);
    const asked = this.live()[0] as TestMember;
    await eventually(`adding ${member.name}`, 15_000, () =>
      asked.call('cluster/member/add', { peerURLs: [member.peerURL] }),
    );
  }

  live(): TestMember[] {
    return this.members.filter(({ running }) => running);
  }

  /** Waits until members answer a linearizable read. */
  async healthy(members: readonly TestMember[] = this.live()): Promise<void> {
    await Promise.all(
      members.map((member) =>
        eventually(`${member.name} to be healthy\n${member.log.slice(-3000)}`, 60_000, async () => {
          if (!member.running) throw new Error(`${member.name} has ended`);
          await member.status();
          return true;
        }),
      ),
    );
  }

  /** The member that all of the given members consider the leader. */
  leader(among: readonly TestMember[] = this.live()): Promise<TestMember> {
    return eventually('a leader', 15_000, async () => {
      const states = await Promise.all(among.map((member) => member.status()));
      const first = states[0]?.leader;
      if (first === undefined || first === '0' || states.some(({ leader }) => leader !== first))
        return undefined;
      return among[states.findIndex(({ id }) => id === first)];
    });
  }

  async moveLeader(target: TestMember): Promise<void> {
    await eventually(`${target.name} to lead`, 30_000, async () => {
      const leader = await this.leader();
      if (leader === target) return true;
      const { id } = await target.status();
      await leader.call('maintenance/transfer-leadership', { targetID: id });
      return undefined;
    });
  }

  /** Waits until all members have the same history: equal hashes at one revision. @throws Error when they do not */
  async equalHashes(members: readonly TestMember[] = this.live()): Promise<void> {
    await eventually('equal hashes', 15_000, async () => {
      const ended = members.find(({ running }) => !running);
      if (ended !== undefined) throw new Error(`${ended.name} has ended:\n${ended.log.slice(-3000)}`);
      const revisions = await Promise.all(members.map(async (member) => (await member.status()).revision));
      const revision = Math.min(...revisions);
      const hashes = await Promise.all(members.map((member) => member.hashKv(revision)));
      if (new Set(hashes).size === 1) return true;
      // At the compacted revision, members that ran the compaction respond with the hash from before it.
      const isCompacted = hashes.some((hash) => hash.endsWith(`@${revision}`));
      const latest = isCompacted ? await Promise.all(members.map((member) => member.hashKv(0))) : hashes;
      if (new Set(latest).size !== 1) throw new Error(`at ${revision}: ${hashes.join(' ')}`);
      return true;
    });
  }

  /** Waits until the v2 trees are the same. */
  async equalV2(members: readonly TestMember[] = this.live()): Promise<void> {
    await eventually('equal v2 trees', 15_000, async () => {
      const trees = await Promise.all(
        members.map((member) => member.v2('GET', '/?recursive=true&sorted=true')),
      );
      if (new Set(trees.map((tree) => tree.trim())).size !== 1) throw new Error(trees.join('\n'));
      return true;
    });
  }

  async dispose(): Promise<void> {
    await Promise.all(this.members.map((member) => member.dispose()));
    this.#directory.dispose();
  }

  /** Deletes everything that a member had on disk. */
  wipe(member: TestMember): void {
    rmSync(member.dataDir, { recursive: true, force: true });
  }
}

/** Writes continuously through any member that responds, and records the acknowledged writes. */
export class Writer {
  readonly acknowledged = new Map<string, string>();
  readonly #prefix: string;
  /** Longest time between two acknowledged writes, in ms. */
  longestGapMs = 0;
  #stopped = false;
  #running: Promise<void> | undefined;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  start(members: readonly TestMember[]): void {
    this.#running = this.#run(members);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  /** Checks that the member has every acknowledged write, by key and value. */
  async assertStoredOn(member: TestMember): Promise<void> {
    const expected = [...this.acknowledged];
    assert.ok(expected.length > 0, 'no write was acknowledged');
    const range = { key: btoa(this.#prefix), range_end: btoa(`${this.#prefix}\xff`) };
    const { kvs = [] } = await member.call('kv/range', range);
    const stored = new Map(
      (kvs as { key: string; value?: string }[]).map(({ key, value = '' }) => [atob(key), atob(value)]),
    );
    const lost = expected.filter(([key, value]) => stored.get(key) !== value).map(([key]) => key);
    assert.ok(lost.length === 0, `${member.name} has lost acknowledged writes: ${lost.join(' ')}`);
  }

  async #run(members: readonly TestMember[]): Promise<void> {
    let at = 0;
    let last = performance.now();
    while (!this.#stopped) {
      const key = `${this.#prefix}${String(at).padStart(6, '0')}`;
      const live = members.filter(({ running }) => running);
      const member = live[at % Math.max(1, live.length)];
      at++;
      if (member === undefined) {
        // Unreferenced, so that a writer that a failed test never stopped does not keep the process alive.
        await new Promise((resolve) => setTimeout(resolve, 10).unref());
        continue;
      }
      try {
        await member.put(key, key, 1000);
        this.acknowledged.set(key, key);
        const now = performance.now();
        this.longestGapMs = Math.max(this.longestGapMs, now - last);
        last = now;
      } catch {
        // Not acknowledged: whether it was written does not matter.
        await sleep(5);
      }
    }
  }
}
