// Real processes as a site for the simulator's runbooks: Quorate with --self-heal, or Go etcd with its own etcdctl.
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  type Backup,
  HOSTS,
  type Image,
  type MemberCommand,
  type Site,
  type StartFlags,
  type View,
} from '@quorate/simulator';
import { runCommand } from '../conformance/run-command.ts';
import { sleep, TestMember } from '../harness/cluster.ts';
import { command, freePort, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCDCTL } from '../harness/tools.ts';
import { readView, sendCommand, succeeds } from './site-requests.ts';

const RESTART_MS = 5000;
const POLL_MS = 500;
/** Only a host that never serves takes this long. */
const SETTLE_MS = 45_000;

interface Host {
  member: TestMember;
  readonly sparePort: number;
  restarts?: NodeJS.Timeout;
}

export class ProcessSite implements Site {
  readonly #kind: 'ours' | 'go';
  readonly #directory = temporaryDirectory();
  readonly #hosts: Host[] = [];
  #files = 0;

  private constructor(kind: 'ours' | 'go') {
    this.#kind = kind;
  }

  static async create(kind: 'ours' | 'go'): Promise<ProcessSite> {
    const site = new ProcessSite(kind);
    for (let host = 0; host < HOSTS; host++) {
      const member = await TestMember.create(`m${host}`, kind, site.#newPath());
      site.#hosts.push({ member, sparePort: await freePort() });
    }
    return site;
  }

  async dispose(): Promise<void> {
    for (const { restarts } of this.#hosts) clearInterval(restarts);
    await Promise.all(this.#hosts.map((_, host) => this.#member(host).dispose()));
    this.#directory.dispose();
  }

  peerUrl(host: number): string {
    return this.#member(host).peerURL;
  }

  nextPeerUrl(host: number): string {
    return `http://127.0.0.1:${this.#hosts[host]!.sparePort}`;
  }

  readdress(host: number): void {
    const {
      member: { name, clientPort, peerPort, dataDir },
      sparePort,
    } = this.#hosts[host]!;
    this.#hosts[host] = {
      member: new TestMember(name, this.#kind, clientPort, sparePort, dataDir),
      sparePort: peerPort,
    };
  }

  start(host: number, flags: () => StartFlags): void {
    const member = this.#member(host);
    const boot = (): void => {
      if (member.running) return;
      const { name, initialCluster, state, forceNewCluster } = flags();
      member.start([
        `--name=${name}`,
        `--initial-cluster=${initialCluster}`,
        `--initial-cluster-state=${state}`,
        `--force-new-cluster=${forceNewCluster}`,
        ...(this.#kind === 'ours' ? ['--self-heal'] : []),
      ]);
    };
    member.log = '';
    boot();
    this.#hosts[host]!.restarts = setInterval(boot, RESTART_MS);
  }

  stop(host: number): Promise<void> {
    clearInterval(this.#hosts[host]!.restarts);
    return this.#member(host).end('SIGKILL');
  }

  wipe(host: number): void {
    rmSync(this.#member(host).dataDir, { recursive: true, force: true });
  }

  /** A clone is a copy here too, because only a volume of its own would keep the inode numbers. */
  async saveImage(source: number): Promise<Image> {
    const path = this.#newPath();
    // Preallocated space holds no data.
    const options = { recursive: true, filter: (name: string) => !/\.tmp$|reserve$/.test(name) };
    cpSync(this.#member(source).dataDir, path, options);
    return async (host) => {
      this.wipe(host);
      cpSync(path, this.#member(host).dataDir, options);
    };
  }

  async saveBackup(source: number): Promise<Backup> {
    const file = this.#newPath();
    await this.#tool('etcdctl', [
      `--endpoints=${this.#member(source).clientURL}`,
      '--dial-timeout=30s',
      'snapshot',
      'save',
      file,
    ]);
    return (host, initialCluster) => {
      const { name, dataDir, peerURL } = this.#member(host);
      const flags = [
        `--name=${name}`,
        `--initial-cluster=${initialCluster}`,
        `--initial-advertise-peer-urls=${peerURL}`,
      ];
      return this.#tool('etcdutl', [
        'snapshot',
        'restore',
        file,
        `--data-dir=${dataDir}`,
        ...(initialCluster ? flags : []),
      ]);
    };
  }

  recover(host: number): Promise<void> {
    assert.equal(this.#kind, 'ours', 'Go etcd has no recover command');
    return this.#tool('etcdutl', ['recover', `--data-dir=${this.#member(host).dataDir}`, '--yes']);
  }

  command(host: number, command: MemberCommand): Promise<boolean> {
    return sendCommand(this.#member(host), command);
  }

  put(host: number, key: string): Promise<boolean> {
    return succeeds(this.#member(host).put(key, ''));
  }

  read(host: number): Promise<View | undefined> {
    return readView(this.#member(host));
  }

  lastWords(host: number): string {
    const lines = this.#member(host).log.split('\n');
    return lines.findLast((line) => /"level":"(fatal|warn.*"reason")/.test(line)) ?? '';
  }

  pause(delayMs: number): Promise<void> {
    return sleep(delayMs);
  }

  async settle(isSettled: () => Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + SETTLE_MS;
    while (!(await isSettled()) && performance.now() < deadlineMs) await sleep(POLL_MS);
  }

  #member(host: number): TestMember {
    return this.#hosts[host]!.member;
  }

  #newPath(): string {
    return join(this.#directory.path, String(this.#files++));
  }

  async #tool(name: 'etcdctl' | 'etcdutl', args: readonly string[]): Promise<void> {
    const { code, stderr } = await (this.#kind === 'go'
      ? runCommand(GO_ETCDCTL, args)
      : runCommand(process.execPath, [command(name), ...args]));
    assert.equal(code, 0, stderr);
  }
}
