// The members of a run as processes, the network between them, and the current faults of both.

import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { until } from '@quorate/base/testing';
import type { EtcdClient } from '@quorate/client';
import type { StatusResponse } from '@quorate/proto';
import { eventually, type MemberKind, sleep } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { ignoresRequest } from '../harness/member-checks.ts';
import type { SmallBuild } from '../harness/small-build.ts';
import { Availability } from './availability.ts';
import { Bucket } from './bucket.ts';
import { clockEnvironment, clockFile } from './clock-trouble.ts';
import { RobustMember } from './member.ts';
import { type Conditions, FAIR, type Impairment, type Network } from './network.ts';
import { compileSlowWrites, SlowWrites } from './slow-writes.ts';
import { Volume } from './volume.ts';
import type { World } from './world.ts';

const HANG_MS = 30_000;
const CALL_TIMEOUT_MS = 2000;
const PROTECTION_MS = 60_000;
/** Go etcd 3.4 keeps a fixed number of entries for slow followers. Quorate members keep few, so that followers need snapshots. */
const CATCH_UP_ENTRIES = '50';

/** A fault of links or members. */
export interface Trouble {
  readonly conditions: Conditions;
  /** Writes may be slow as long as it lasts. */
  readonly isSlow: boolean;
  /** Members that do not serve as long as it lasts. */
  readonly ill: ReadonlySet<RobustMember>;
}

export const NO_TROUBLE: Trouble = { conditions: FAIR, isSlow: false, ill: new Set() };

export class RobustCluster {
  readonly members: RobustMember[] = [];
  readonly network: Network;
  readonly availability: Availability;
  /** The witness, if the members are a pair that has one. */
  readonly bucket: Bucket | undefined;
  readonly hasClocks: boolean;
  readonly hasSlowWrites: boolean;
  readonly #world: World;
  readonly #directory: string;
  readonly #snapshotCount: number;
  readonly #hasVolumes: boolean;
  readonly #troubles = new Set<Trouble>();
  /** Lives of members that listen for peers. */
  readonly #listening = new Map<RobustMember, number>();
  /** By their endpoints. A new one may cost a TLS handshake and a login. */
  readonly #idleClients = new Map<string, EtcdClient>();
  #isOver = false;

  constructor(
    world: World,
    network: Network,
    directory: string,
    options: {
      readonly snapshotCount: number;
      readonly hasClocks: boolean;
      readonly hasVolumes: boolean;
      readonly hasSlowWrites: boolean;
      readonly hasWitness: boolean;
    },
  ) {
    this.#world = world;
    this.network = network;
    this.#directory = directory;
    this.#snapshotCount = options.snapshotCount;
    this.hasClocks = options.hasClocks;
    this.hasSlowWrites = options.hasSlowWrites;
    this.#hasVolumes = options.hasVolumes;
    this.bucket = options.hasWitness ? new Bucket() : undefined;
    this.availability = new Availability(() => world.nowMs());
  }

  get ours(): RobustMember[] {
    return this.members.filter(({ kind }) => kind === 'ours');
  }

  /** @param builds by position, for the members that do not run the usual command */
  async start(kinds: readonly MemberKind[], builds: readonly (SmallBuild | undefined)[] = []): Promise<void> {
    mkdirSync(join(this.#directory, 'logs'));
    const { deployment } = this.#world;
    await deployment.startCollector(this.network.ownHost);
    const library = this.hasSlowWrites ? await compileSlowWrites(this.#directory) : undefined;
    for (const [at, kind] of kinds.entries()) {
      const name = `m${at + 1}`;
      const place = await this.network.addMember(name);
      const volume = await (this.#hasVolumes ? Volume.create : Volume.plain)(this.#directory, name);
      const hasClock = this.hasClocks && kind === 'ours';
      if (hasClock) writeFileSync(clockFile(this.#directory, name), '+0s');
      const environment = hasClock ? clockEnvironment(this.#directory, name) : {};
      const slowWrites =
        library && kind === 'ours' ? new SlowWrites(join(this.#directory, `${name}.slow`)) : undefined;
      if (slowWrites !== undefined) {
        environment['LD_PRELOAD'] = `${environment['LD_PRELOAD'] ?? ''} ${library}`;
        environment['SLOW_WRITES_FILE'] = slowWrites.file;
      }
      const s3 = await this.bucket?.serve(name, this.network.ownHost);
      const member = new RobustMember({
        name,
        kind,
        program: builds[at]?.program,
        place,
        volume,
        network: this.network,
        logDirectory: join(this.#directory, 'logs'),
        environment: { ...environment, ...s3?.environment },
        slowWrites,
      });
      member.featureFlags = [
        ...deployment.configure(member),
        ...(s3 ? [`--witness-url=${s3.url('pair')}`] : []),
      ];
      member.onExit = (reason) => this.#exited(member, reason);
      this.members.push(member);
    }
    await this.network.apply(FAIR);
    for (const member of this.members) this.startMember(member, 'new');
    await this.healthy();
  }

  setClock(member: RobustMember, seconds: number): void {
    writeFileSync(clockFile(this.#directory, member.name), `${seconds < 0 ? '' : '+'}${seconds}s`);
  }

  startMember(member: RobustMember, state: 'new' | 'existing' = 'new'): void {
    member.start([
      ...initialCluster(this.members, state),
      ...['--snapshot-count', String(this.#snapshotCount)],
      ...(member.kind === 'ours' ? this.#ourSettings() : []),
      ...member.featureFlags,
    ]);
    this.#world.trace(member.name, `start ${member.life}, process ${member.pid}`);
    this.#awaitListening(member, member.life);
  }

  #ourSettings(): string[] {
    const settings = ['--snapshot-catchup-entries', CATCH_UP_ENTRIES];
    // While the only Go member is being replaced, the others would agree on a version at which it could not rejoin.
    const isMixed = this.members.some(({ kind }) => kind === 'go');
    return isMixed ? [...settings, '--cluster-version-limit', '3.4'] : settings;
  }

  /** A member counts as up when it listens for its peers. */
  #awaitListening(member: RobustMember, life: number): void {
    if (this.#isOver || member.life !== life || !member.running) return;
    const socket = connect(member.peerListenPort, member.peerHost);
    socket.once('connect', () => {
      socket.destroy();
      if (member.life !== life) return;
      this.#listening.set(member, life);
      this.#world.trace(member.name, 'listens');
      this.changed();
    });
    socket.once('error', () => setTimeout(() => this.#awaitListening(member, life), 20));
  }

  #exited(member: RobustMember, reason: string): void {
    this.#world.trace(member.name, `ended: ${reason}`);
    this.changed();
    if (!member.mayEnd && !this.#isOver)
      this.#world.report(
        'unexpected-end',
        `${member.name} ended with ${reason}:\n${member.log.slice(-3000)}`,
      );
  }

  async kill(member: RobustMember): Promise<void> {
    await member.end('SIGKILL');
    this.changed();
  }

  async stop(member: RobustMember): Promise<void> {
    await member.end('SIGTERM');
    this.changed();
  }

  pause(member: RobustMember): void {
    member.pause();
    this.changed();
  }

  resume(member: RobustMember): void {
    member.resume();
    this.changed();
  }

  /** Starts a fault. The returned function ends it. */
  async trouble(trouble: Partial<Trouble>): Promise<() => Promise<void>> {
    const whole = { ...NO_TROUBLE, ...trouble };
    this.#troubles.add(whole);
    await this.#apply();
    return async () => {
      this.#troubles.delete(whole);
      await this.#apply();
    };
  }

  async #apply(): Promise<void> {
    await this.network.apply(this.#conditions());
    this.changed();
  }

  #conditions(): Conditions {
    const cuts = new Set<string>();
    const impaired = new Map<string, Impairment>();
    for (const { conditions } of this.#troubles) {
      for (const cut of conditions.cuts) cuts.add(cut);
      for (const [name, impairment] of conditions.impaired) impaired.set(name, impairment);
    }
    return { cuts, impaired };
  }

  /** Reevaluates the availability. */
  changed(): void {
    const troubles = [...this.#troubles];
    const isUp = (member: RobustMember): boolean =>
      member.running &&
      !member.isPaused &&
      this.#listening.get(member) === member.life &&
      !troubles.some(({ ill }) => ill.has(member));
    const isSlow = troubles.some((trouble) => trouble.isSlow);
    const up = this.members.filter(isUp);
    const witnessed = up.filter((member) => this.bucket?.isAvailableTo(member));
    this.availability.changed(up, this.members.length, this.#conditions(), isSlow, witnessed);
  }

  /** Waits for a write that is sent from now on, for as long as one is expected. @returns whether one was acknowledged */
  async writes(): Promise<boolean> {
    const { availability } = this;
    // Each member's probe may still get the response to an earlier write.
    const goal = availability.gaps.length + this.members.length + 1;
    while (availability.gaps.length < goal) {
      if (!availability.isMeasured || this.#world.violation !== undefined) return false;
      await sleep(20);
    }
    return true;
  }

  /** Waits until a pair has registered, and nobody holds its record. @throws Error when that takes too long */
  async protected(): Promise<void> {
    await until(() => this.bucket?.isFree !== false || this.#world.violation !== undefined, PROTECTION_MS);
    this.changed();
  }

  /** Starts every member that is down. */
  async restartAll(): Promise<void> {
    for (const member of this.members) {
      if (member.isPaused) this.resume(member);
      if (!member.running) this.startMember(member);
    }
  }

  /** For the time between two faults, because the next may restart a hung member and so hide it. */
  async checkForHangs(): Promise<void> {
    for (const { name, peerHost, peerListenPort } of this.ours)
      if (await ignoresRequest(peerHost, peerListenPort, HANG_MS))
        this.#world.report('hang', `${name} has not responded for ${HANG_MS} ms`);
  }

  async call<T>(
    members: readonly RobustMember[],
    ask: (client: EtcdClient, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    const endpoints = members.map(({ clientURL }) => clientURL);
    const key = endpoints.join();
    const client = this.#idleClients.get(key) ?? this.#world.deployment.client(endpoints, CALL_TIMEOUT_MS);
    this.#idleClients.delete(key);
    try {
      const result = await ask(client, CALL_TIMEOUT_MS);
      if (!this.#isOver && !this.#idleClients.has(key)) this.#idleClients.set(key, client);
      return result;
    } finally {
      if (this.#idleClients.get(key) !== client) client.close();
    }
  }

  status(member: RobustMember): Promise<StatusResponse> {
    return this.call([member], (client, timeoutMs) =>
      client.maintenance.status(member.clientURL, { timeoutMs }),
    );
  }

  /** The leader of the newest term that any member reports. */
  async leader(): Promise<RobustMember | undefined> {
    const asked = this.members.filter((member) => member.running && !member.isPaused);
    const answers = await Promise.allSettled(
      asked.map(async (member) => ({ member, status: await this.status(member) })),
    );
    const told = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    return told
      .filter(({ status }) => status.leader !== 0n && status.leader === status.header?.memberId)
      .sort((a, b) => b.status.raftTerm - a.status.raftTerm)[0]?.member;
  }

  /** Waits until every member answers a linearizable read. @throws Error when one does not in time */
  async healthy(timeoutMs = 180_000): Promise<void> {
    await Promise.all(this.members.map((member) => this.#serves(member, timeoutMs)));
  }

  #serves(member: RobustMember, timeoutMs: number): Promise<boolean> {
    return eventually(`${member.name} to serve`, timeoutMs, async () => {
      if (this.#world.violation !== undefined) return true;
      const { header } = await this.call([member], (client, timeoutMs) =>
        client.kv.range({ key: Buffer.from('health') }, { timeoutMs }),
      );
      this.bucket?.identify(member, header?.memberId ?? 0n);
      return true;
    });
  }

  /** Removes a member from the cluster and adds it again without its data. */
  async replace(member: RobustMember): Promise<void> {
    await this.protected();
    this.bucket?.endRegistration();
    const others = this.members.filter((one) => one !== member && one.running && !one.isPaused);
    const id = await eventually(`${member.name} to tell its ID`, 120_000, async () => {
      const { header } = await this.status(member);
      return header?.memberId;
    });
    const list = (client: EtcdClient, timeoutMs: number): Promise<readonly bigint[]> =>
      client.cluster.memberList({}, { timeoutMs }).then(({ members }) => members.map(({ ID }) => ID));
    await eventually(`${member.name} to be removed`, 120_000, async () => {
      const ids = await this.call(others, list);
      if (!ids.includes(id)) return true;
      // The member exits by itself when it learns of its removal.
      member.mayEnd = true;
      await this.call(others, (client, timeoutMs) => client.cluster.memberRemove(id, { timeoutMs }));
      return true;
    });
    this.#world.trace(member.name, 'removed');
    await this.kill(member);
    member.volume.wipe();
    await eventually(`${member.name} to be added`, 120_000, async () => {
      const { members } = await this.call(others, (client, timeoutMs) =>
        client.cluster.memberList({}, { timeoutMs }),
      );
      if (members.some(({ peerURLs }) => peerURLs.includes(member.peerURL))) return true;
      await this.call(others, (client, timeoutMs) =>
        client.cluster.memberAdd({ peerURLs: [member.peerURL] }, { timeoutMs }),
      );
      return true;
    });
    this.#world.trace(member.name, 'added');
    this.startMember(member, 'existing');
    // If it were killed before it has a log, its next start would also need the join flags and running peers.
    await this.#serves(member, 120_000);
  }

  /** Restarts a member without its data. With --self-heal, it replaces itself. */
  async wipe(member: RobustMember): Promise<void> {
    await this.healthy();
    await this.protected();
    this.bucket?.endRegistration();
    await this.kill(member);
    member.volume.wipe();
    this.startMember(member);
    await this.#serves(member, 120_000);
  }

  /** Stops everything. `keep` is where to save the data. */
  async dispose(keep?: string): Promise<void> {
    this.#isOver = true;
    for (const client of this.#idleClients.values()) client.close();
    await this.#world.deployment.dispose();
    for (const member of this.members) await member.tracer?.stop();
    await Promise.all(this.members.map((member) => member.dispose()));
    for (const member of this.members)
      this.#world.count('snapshots installed', member.countInLog('applying snapshot'));
    this.bucket?.dispose();
    await sleep(10);
    for (const { volume } of this.members) await volume.dispose(keep);
    await this.network.dispose();
  }
}
