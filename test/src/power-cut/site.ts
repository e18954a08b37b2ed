// A cluster whose members have a disk each, and share one power supply. So does the directory that is a pair's witness.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, until } from '@quorate/base/testing';
import { Ledger } from '../durability/ledger.ts';
import { verify } from '../durability/verify.ts';
import { TestCluster, TestMember } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { READY_MESSAGE } from '../harness/process.ts';
import { untilProtected } from '../harness/witness.ts';
import { atSpeed, Disk, type Speed } from './disk.ts';

/** Snapshots are frequent, compactions take many commits, and a join need not wait for a cluster that has just started. */
const FLAGS = [
  ...['--snapshot-count=100', '--snapshot-catchup-entries=50', '--max-wals=2'],
  ...['--compaction-batch-limit=20', '--strict-reconfig-check=false'],
];
const START_TIMEOUT_MS = 60_000;
const PEER_IS_HOLDER = '"state":"peer-is-holder"';

export interface SiteOptions {
  readonly directory: string;
  readonly speed: Speed;
  readonly etcd: string;
  readonly flags: readonly string[];
  readonly hasWitness?: boolean;
}

export class Site {
  readonly ledger = new Ledger();
  readonly cluster = new TestCluster([]);
  readonly #options: SiteOptions;
  readonly #disks: Disk[] = [];
  /** The flags with which each member finds its cluster. */
  readonly #places = new Map<TestMember, readonly string[]>();
  #witnessDisk: Disk | undefined;
  /** The member of a pair that has failed since the last cut. */
  #failed: TestMember | undefined;

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  async found(size: number): Promise<void> {
    const { members } = this.cluster;
    if (this.#options.hasWitness) {
      this.#witnessDisk = await Disk.create(this.#options.directory, 'witness');
      mkdirSync(this.#witnessDisk.volume.dataDir);
    }
    while (members.length < size) await this.#addMachine();
    for (const member of members) this.#places.set(member, initialCluster(members));
    await this.#startAndVerify(members);
    if (this.#witnessDisk !== undefined) await untilProtected(members);
  }

  /** Kills the other member of a pair, ahead of the cut. @returns that member */
  async leaveAlone(member: TestMember): Promise<TestMember> {
    this.#failed = this.#peerOf(member);
    await this.#failed.child.kill();
    return this.#failed;
  }

  /** Whether the witness's record has the files of more than one version. */
  get isRecordChanging(): boolean {
    const directory = this.#witnessDisk?.volume.dataDir ?? assert.fail('there is no witness');
    const record = readdirSync(directory).find((name) => name.endsWith('.record')) as string;
    return readdirSync(join(directory, record)).length > 2;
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
    const witness = this.#witnessDisk ? [`--witness-url=file://${this.#witnessDisk.volume.dataDir}`] : [];
    member.start([...(this.#places.get(member) ?? []), ...FLAGS, ...witness, ...this.#options.flags]);
  }

  /** Kills all members in the caller's turn. Until `restart`, their files are as they last saw them. */
  async kill(): Promise<void> {
    const { members } = this.cluster;
    members.filter((member) => member !== this.#failed || !member.child.wasSignaled).forEach(assertRunning);
    await Promise.all(members.map(({ child }) => child.kill()));
  }

  /** Restarts on what had reached the disks, and checks every member against the ledger. */
  async restart(formerLeader: TestMember): Promise<void> {
    const { members } = this.cluster;
    await Promise.all(this.#disks.map((disk) => disk.losePageCache()));
    if (this.#witnessDisk !== undefined) {
      await this.#witnessDisk.losePageCache();
      return this.#restartPair(this.#failed ?? this.#peerOf(formerLeader));
    }
    // The followers come first, because the leader's log would make up for entries that both have lost.
    const isFounder = (member: TestMember): boolean => this.#places.get(member)?.[0] !== '--join';
    if (members.length >= 3 && members.every(isFounder))
      await this.#startAndVerify(members.filter((member) => member !== formerLeader));
    await this.#startAndVerify(members.filter(({ running }) => !running));
  }

  async dispose(): Promise<void> {
    await this.cluster.dispose();
    for (const { volume } of this.#disks) await volume.dispose();
    await this.#witnessDisk?.volume.dispose();
  }

  /**
   * The member that is likelier to lack writes starts alone. Either it serves and has them all, or it waits for the holder of the
   * record. In that case it is killed, because the holder must be able to serve without it.
   */
  async #restartPair(first: TestMember): Promise<void> {
    const second = this.#peerOf(first);
    this.#failed = undefined;
    this.start(first);
    const mustWait = (): boolean => first.log.includes(PEER_IS_HOLDER);
    await first.child.waitFor(
      'it to serve or to wait',
      () => first.log.includes(READY_MESSAGE) || mustWait(),
    );
    console.log(mustWait() ? `${first.name} waits for ${second.name}` : `${first.name} serves alone`);
    if (mustWait()) {
      await first.child.kill();
      await this.#startAndVerify([second]);
    } else await this.#verify([first]);
    await this.#startAndVerify([first, second].filter(({ running }) => !running));
    await untilProtected([first, second]);
  }

  #peerOf(member: TestMember): TestMember {
    return this.cluster.members.find((one) => one !== member) as TestMember;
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
    await this.#verify(members);
  }

  async #verify(members: readonly TestMember[]): Promise<void> {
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
