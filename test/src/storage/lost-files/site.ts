// A member under test and its peers, in this process, and the ways in which it came by its files.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@quorate/base';
import { eventually } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import type { Logger } from '@quorate/server';
import { loadCommand, type RunningServer, silentLogger, startServer } from '@quorate/server/internal';
import { Wal } from '@quorate/storage';
import { initialCluster, TestMember } from '../../harness/member.ts';
import { command } from '../../harness/tools.ts';
import { utl } from '../../snapshot/tools.ts';

const TIMEOUT_MS = 60_000;

export interface Contents {
  /** Keys with their revisions, and roles. */
  readonly v3: string[];
  readonly v2: string[];
}

export class Site {
  readonly subject: TestMember;
  readonly backup: string;
  peers: TestMember[] = [];
  state: 'new' | 'existing' = 'new';
  /** Of the subject's last start. */
  warnings: string[] = [];
  readonly #running: RunningServer[] = [];
  #writes = 0;

  constructor(subject: TestMember) {
    this.subject = subject;
    this.backup = `${subject.dataDir}.backup`;
  }

  get members(): TestMember[] {
    return [...this.peers, this.subject];
  }

  async addPeers(): Promise<void> {
    for (const name of ['a', 'b'])
      this.peers.push(await TestMember.create(name, 'ours', `${this.subject.dataDir}-${name}`));
  }

  /** If the subject refuses to start, its peers keep running. */
  async start(members = this.members, flags: readonly string[] = []): Promise<void> {
    const peers = Promise.all(
      members.flatMap((one) => (one === this.subject ? [] : this.#start(one, flags))),
    );
    if (this.state === 'existing') await peers;
    if (members.includes(this.subject)) await this.#start(this.subject, flags).finally(() => peers);
    await peers;
  }

  async #start(member: TestMember, flags: readonly string[]): Promise<void> {
    const { name, dataDir, clientURL, peerURL } = member;
    const parsed = loadCommand(
      [
        ...['--name', name, '--data-dir', dataDir, '--strict-reconfig-check=false'],
        ...['--listen-client-urls', clientURL, '--advertise-client-urls', clientURL],
        ...['--listen-peer-urls', peerURL, '--initial-advertise-peer-urls', peerURL],
        ...['--heartbeat-interval=30', '--election-timeout=300'],
        ...initialCluster(this.members, this.state),
        ...flags,
      ],
      {},
    );
    assert.ok(parsed.kind === 'serve');
    const warnings: string[] = [];
    if (member === this.subject) this.warnings = warnings;
    const logger: Logger = { ...silentLogger, warn: (text) => warnings.push(text), named: () => logger };
    this.#running.push(await startServer(parsed.config, logger, () => {}, AbortSignal.timeout(TIMEOUT_MS)));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#running.splice(0).map((server) => server.stop()));
  }

  async write(member = this.subject): Promise<void> {
    const name = `name-${this.#writes++}`;
    await eventually('writes', TIMEOUT_MS, async () => {
      await member.put(name, 'value');
      assert.match(await member.v2('PUT', `/${name}?value=value`), /"set"/);
      await member.call('auth/role/add', { name }).catch((error) => assert.match(error.message, /exists/));
      return true;
    });
  }

  contents(): Promise<Contents> {
    return eventually('a read', TIMEOUT_MS, async () => {
      const { kvs = [] } = await this.subject.call('kv/range', { key: 'AA==', range_end: 'AA==' });
      const { roles = [] } = await this.subject.call('auth/role/list', {});
      return {
        v3: [kvs, roles].flat().map((one) => JSON.stringify(one)),
        v2: [...((await this.subject.v2('GET', '/?sorted=true')).match(/name-\d+/g) ?? [])],
      };
    });
  }

  /** Starts the members, writes, runs `last` and stops them. */
  async run(
    last: () => Promise<unknown> = () => this.contents(),
    flags: readonly string[] = [],
  ): Promise<void> {
    await this.start(this.members, flags);
    await this.write();
    await last();
    await this.stop();
  }

  /** Adds a WAL segment with a snapshot, and begins another. */
  async age(): Promise<void> {
    const [snapDir = '', walDir = ''] = ['snap', 'wal'].map((name) =>
      join(this.subject.dataDir, 'member', name),
    );
    const newest = (): string | undefined => readdirSync(snapDir).findLast((name) => name.endsWith('.snap'));
    const { index: from = 0 } = Wal.validSnapshotEntries(nodeDisk, walDir).at(-1) ?? {};
    const before = newest();
    const cut = (): number => {
      const start = Wal.validSnapshotEntries(nodeDisk, walDir).at(-1) ?? assert.fail();
      const { wal } = Wal.openAndRead(nodeDisk, walDir, start, { clock: systemClock, segmentBytes: 1 });
      wal.sync();
      wal.close();
      return wal.lastIndex;
    };
    const count = cut() - from + 3;
    await this.run(
      () =>
        eventually('a snapshot', TIMEOUT_MS, async () =>
          newest() !== before ? true : void (await this.write()),
        ),
      [`--snapshot-count=${count}`],
    );
    cut();
  }

  /** Removes the first segment, as a member does once a snapshot covers it. */
  purge(): void {
    rmSync(join(this.subject.dataDir, 'member/wal/0000000000000000-0000000000000000.wal'));
  }

  async saveBackup(): Promise<void> {
    const args = [command('etcdctl'), '--endpoints', this.subject.clientURL, 'snapshot', 'save', this.backup];
    await promisify(execFile)(process.execPath, args);
  }

  async restore(): Promise<void> {
    for (const { name, dataDir, peerURL } of this.members) {
      rmSync(dataDir, { recursive: true, force: true });
      const own = ['--name', name, '--data-dir', dataDir, '--initial-advertise-peer-urls', peerURL];
      await utl('snapshot', 'restore', this.backup, ...own, ...initialCluster(this.members).slice(0, 2));
    }
  }

  /** Gives the subject a new place among its running peers, and no data. */
  async enroll(): Promise<void> {
    const [peer = assert.fail()] = this.peers;
    const { peerURL, dataDir } = this.subject;
    await eventually('a place', TIMEOUT_MS, async () => {
      const old = (await peer.members()).find(({ peerURLs }) => peerURLs.includes(peerURL));
      if (old !== undefined) await peer.call('cluster/member/remove', { ID: old.ID });
      await peer.call('cluster/member/add', { peerURLs: [peerURL] });
      for (const one of this.peers) await one.get('applied');
      return true;
    });
    rmSync(dataDir, { recursive: true, force: true });
    this.state = 'existing';
  }
}

/** Each leaves the members stopped, with data from before the event. */
export const ORIGINS: Record<string, (site: Site) => Promise<void>> = {
  founded: (site) => site.run(),
  async joined(site) {
    await site.addPeers();
    await site.start(site.peers, initialCluster(site.peers));
    await site.write(site.peers[0]);
    await site.enroll();
    await site.start([site.subject]);
    await site.stop();
  },
  async restored(site) {
    await site.run(() => site.saveBackup());
    await site.restore();
  },
  async 'restored with peers'(site) {
    await site.run(() => site.saveBackup());
    await site.addPeers();
    await site.restore();
  },
  async recovered(site) {
    await site.addPeers();
    await site.run();
    site.peers = [];
    await utl('recover', '--data-dir', site.subject.dataDir, '--yes');
  },
  async imported(site) {
    const { name, clientPort, peerPort, dataDir } = site.subject;
    const go = new TestMember(name, 'go', clientPort, peerPort, dataDir);
    go.start(initialCluster([go]));
    await go
      .healthy()
      .then(() => site.write(go))
      .finally(() => go.end('SIGTERM'));
  },
};
