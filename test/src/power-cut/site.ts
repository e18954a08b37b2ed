// A cluster whose members have a disk each, and share one power supply.
import assert from 'node:assert/strict';
import { eventually, until } from '@quorate/base/testing';
import { Ledger } from '../durability/ledger.ts';
import { verify } from '../durability/verify.ts';
import { TestCluster, TestMember } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { READY_MESSAGE } from '../harness/process.ts';
import { atSpeed, Disk, type Speed } from './disk.ts';

/** Snapshots are frequent, compactions take many commits, and a join need not wait for a cluster that has just started. */
const FLAGS = [
  ...['--snapshot-count=100', '--snapshot-catchup-entries=50', '--max-wals=2'],
  ...['--compaction-batch-limit=20', '--strict-reconfig-check=false'],
];
const START_TIMEOUT_MS = 60_000;

export interface SiteOptions {
  readonly directory: string;
  readonly speed: Speed;
  readonly etcd: string;
  readonly flags: readonly string[];
}

export class Site {
  readonly ledger = new Ledger();
  readonly cluster = new TestCluster([]);
  readonly #options: SiteOptions;
  readonly #disks: Disk[] = [];
  /** The flags with which each member finds its cluster. */
  readonly #places = new Map<TestMember, readonly string[]>();

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  async found(size: number): Promise<void> {
    const { members } = this.cluster;
    while (members.length < size) await this.#addMachine();
    for (const member of members) this.#places.set(member, initialCluster(members));
    await this.#startAndVerify(members);
  }

  /** Starts a new member with `--join`, and does not wait for it. */
  async join(): Promise<TestMember> {
    const endpoints = this.cluster.members.map(({ clientURL }) => clientURL).join(',');
    const member = await this.#addMachine();
    this.#places.set(member, ['--join', endpoints]);
    this.start(member);
    return member;
  }

  start(member: TestMember): void {
    member.log = '';
    member.start([...(this.#places.get(member) ?? []), ...FLAGS, ...this.#options.flags]);
  }

  /** Kills all members in the caller's turn. Until `restart`, their files are as they last saw them. */
  async kill(): Promise<void> {
    const { members } = this.cluster;
    members.forEach(assertRunning);
    await Promise.all(members.map(({ child }) => child.kill()));
  }

  /** Restarts on what had reached the disks, and checks every member against the ledger. */
  async restart(formerLeader: TestMember): Promise<void> {
    const { members } = this.cluster;
    await Promise.all(this.#disks.map((disk) => disk.losePageCache()));
    // The followers come first, because the leader's log would make up for entries that both have lost.
    const isFounder = (member: TestMember): boolean => this.#places.get(member)?.[0] !== '--join';
    if (members.length >= 3 && members.every(isFounder))
      await this.#startAndVerify(members.filter((member) => member !== formerLeader));
    await this.#startAndVerify(members.filter(({ running }) => !running));
  }

  async dispose(): Promise<void> {
    await this.cluster.dispose();
    for (const { volume } of this.#disks) await volume.dispose();
  }

  async #addMachine(): Promise<TestMember> {
    const { directory, speed, etcd } = this.#options;
    const name = `m${this.#disks.length + 1}`;
    const disk = await Disk.create(directory, name);
    this.#disks.push(disk);
    const member = await TestMember.create(name, 'ours', disk.volume.dataDir);
    member.program = atSpeed(speed, [process.execPath, etcd]);
    this.cluster.members.push(member);
    return member;
  }

  async #startAndVerify(members: readonly TestMember[]): Promise<void> {
    for (const member of members) this.start(member);
    await until(() => {
      members.forEach(assertRunning);
      return members.every(({ log }) => log.includes(READY_MESSAGE));
    }, START_TIMEOUT_MS);
    for (const member of members) {
      await eventually(`${member.name} to serve as a voter`, START_TIMEOUT_MS, () => member.count('key/'));
      await verify(member.clientPort, this.ledger);
    }
  }
}

function assertRunning({ name, running, log }: TestMember): void {
  assert.ok(running, `${name} exited by itself:\n${log.slice(-3000)}`);
}
