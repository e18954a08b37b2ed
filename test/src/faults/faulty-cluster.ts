import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { Relay } from '@quorate/base/testing';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort } from '../harness/process.ts';
import { utl } from '../snapshot/tools.ts';

const SETTLE_MS = 60_000;

interface PeerConnection {
  readonly socket: Socket;
  readonly to: TestMember;
  /** The dialing member's ID in hexadecimal, once it has sent a request. */
  from: string | undefined;
}

export class FaultyCluster {
  readonly cluster: TestCluster;
  readonly #relays: Relay[] = [];
  readonly #connections = new Set<PeerConnection>();
  #isolated: { readonly member: TestMember; readonly id: string } | undefined;

  constructor(args: readonly string[] = []) {
    this.cluster = new TestCluster(['--strict-reconfig-check=false', ...args]);
  }

  get members(): readonly TestMember[] {
    return this.cluster.members;
  }

  async create(): Promise<void> {
    while (this.members.length < 3) {
      const member = await this.cluster.make('ours');
      member.peerListenPort = await freePort();
      const onConnection = (socket: Socket): void => this.#track(socket, member);
      this.#relays.push(await Relay.start(member.peerListenPort, { port: member.peerPort, onConnection }));
    }
    await this.start(this.members, 'new');
  }

  /** Resolves once each of them serves a linearizable read. */
  async start(
    members: readonly TestMember[],
    state: 'new' | 'existing' = 'existing',
    args: readonly string[] = [],
  ): Promise<void> {
    for (const member of members) this.cluster.startMember(member, state, this.members, args);
    await this.serving(members);
  }

  async serving(members: readonly TestMember[]): Promise<void> {
    const read = (member: TestMember): Promise<unknown> => member.call('kv/range', { key: 'AA==' }, 500);
    await Promise.all(members.map((member) => eventually(member.name, SETTLE_MS, () => read(member))));
  }

  async killAll(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end('SIGKILL')));
  }

  async partition(member: TestMember): Promise<void> {
    // Unlike the status, metrics need no credentials.
    const metrics = await (await fetch(`${member.clientURL}/metrics`)).text();
    const id = /^etcd_server_id\{server_id="(\w+)"/m.exec(metrics)?.[1];
    assert.ok(id, `${member.name} does not report its ID`);
    this.#isolated = { member, id };
    for (const connection of this.#connections) this.#enforce(connection);
  }

  heal(): void {
    this.#isolated = undefined;
  }

  /** Puts a new member with an empty data directory at the same addresses. */
  async replace(member: TestMember): Promise<void> {
    await this.cluster.remove(member);
    this.cluster.wipe(member);
    const [other] = this.cluster.live() as [TestMember];
    await eventually('the new member', SETTLE_MS, async () => {
      if ((await other.members()).length === this.members.length) return true;
      await other.call('cluster/member/add', { peerURLs: [member.peerURL] });
      return undefined;
    });
  }

  async restore(snapshotFile: string): Promise<void> {
    await this.killAll();
    const initial = this.members.map(({ name, peerURL }) => `${name}=${peerURL}`).join();
    await Promise.all(
      this.members.map((member) => {
        this.cluster.wipe(member);
        return utl(
          ...['snapshot', 'restore', snapshotFile, `--name=${member.name}`, `--data-dir=${member.dataDir}`],
          // The revision goes back, which clients must notice by themselves.
          '--bump-revision=0',
          ...[`--initial-cluster=${initial}`, `--initial-advertise-peer-urls=${member.peerURL}`],
        );
      }),
    );
    await this.start(this.members, 'new');
  }

  async dispose(): Promise<void> {
    await this.cluster.dispose();
    for (const relay of this.#relays) relay.stop();
  }

  #track(socket: Socket, to: TestMember): void {
    const connection: PeerConnection = { socket, to, from: undefined };
    this.#connections.add(connection);
    socket.on('close', () => this.#connections.delete(connection));
    socket.on('data', (bytes: Buffer) => {
      connection.from ??= /x-server-from: *(\w+)/i.exec(bytes.toString('latin1'))?.[1];
      this.#enforce(connection);
    });
  }

  #enforce({ socket, to, from }: PeerConnection): void {
    if (this.#isolated === undefined) return;
    if (to === this.#isolated.member || from === this.#isolated.id) socket.destroy();
  }
}
