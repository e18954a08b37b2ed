// A cluster of Quorate and one release of Go etcd, whose members can be compared from outside.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { type MessageInit, type MethodInfo, services } from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { eventually, sleep, TestCluster, type TestMember } from '../harness/cluster.ts';
import { isExhaustive } from '../harness/settings.ts';
import { GO_ETCD, GO_RELEASES, goRelease, NEWER_GO_ETCD } from '../harness/tools.ts';

const { KV, Lease, Auth, Maintenance } = services;
const TIMEOUT_MS = 30_000;

/** The paths of the Go releases to run beside. */
export const GO_PROGRAMS = [GO_ETCD, ...(isExhaustive ? GO_RELEASES.map(goRelease) : []), NEWER_GO_ETCD];

export class MixedCluster extends TestCluster {
  /** Of the Go members. */
  readonly minor: number;
  /** The root user's, while auth is enabled. */
  token: string | undefined;
  readonly #go: string;
  readonly #channels = new Map<TestMember, GrpcChannel>();

  constructor(go: string) {
    const minor = Number(/Version: 3\.(\d+)/.exec(execFileSync(go, ['--version']).toString())?.[1]);
    super(
      ['--bcrypt-cost=4', '--strict-reconfig-check=false', '--auth-token-ttl=3600'],
      [`--cluster-version-limit=3.${minor}`],
    );
    this.minor = minor;
    this.#go = go;
  }

  override async make(kind: TestMember['kind']): Promise<TestMember> {
    const member = await super.make(kind === 'ours' ? kind : 'newer-go');
    if (kind !== 'ours') member.program = [this.#go];
    return member;
  }

  async found(...kinds: TestMember['kind'][]): Promise<[TestMember, TestMember, TestMember]> {
    for (const kind of kinds) await this.make(kind);
    for (const member of this.members) this.startMember(member, 'new');
    await this.healthy();
    for (const { clientURL } of this.members) {
      await eventually('the cluster version', TIMEOUT_MS, async () => {
        assert.match(
          await (await fetch(`${clientURL}/version`)).text(),
          new RegExp(`cluster":"3.${this.minor}`),
        );
        return true;
      });
    }
    return this.members as [TestMember, TestMember, TestMember];
  }

  send(
    member: TestMember,
    path: string,
    request: Uint8Array,
    token: string | undefined,
  ): Promise<Uint8Array> {
    const channel = this.#channels.get(member) ?? connectGrpc({ host: '127.0.0.1', port: member.clientPort });
    this.#channels.set(member, channel);
    return channel.unary(path, request, {
      metadata: token === undefined ? undefined : { token },
      timeoutMs: TIMEOUT_MS,
    });
  }

  /** As root. */
  async call<Request, Response>(
    member: TestMember,
    { path, request, response }: MethodInfo<Request, Response>,
    init: MessageInit<NoInfer<Request>> = {},
  ): Promise<Response> {
    return response.decode(await this.send(member, path, request.encode(request.from(init)), this.token));
  }

  /** Waits until all members have applied the same entries and have the same revision. Unlike a read, this works under every alarm. */
  async commonRevision(context: string): Promise<number> {
    for (const deadline = performance.now() + TIMEOUT_MS / 2; ; await sleep(2)) {
      const states = await Promise.all(
        this.members.map((member) =>
          this.call(member, Maintenance.Status).catch((error) => {
            assert.fail(`${context}: ${member.name}: ${error}\n${member.log.slice(-4000)}`);
          }),
        ),
      );
      const positions = states.map(
        ({ header, raftAppliedIndex }) => `revision ${header?.revision} at ${raftAppliedIndex}`,
      );
      if (new Set(positions).size === 1) return states[0]?.header?.revision as number;
      assert.ok(performance.now() < deadline, `${context}: ${positions.join(', ')}`);
    }
  }

  /** Leases expire and compactions finish in the background, so this waits for a moment at which all agree. */
  async assertEqual(context: string): Promise<void> {
    await eventually(`equal members ${context}`, TIMEOUT_MS / 2, async () => {
      const [first, ...others] = await Promise.all(this.members.map((member) => this.#contents(member)));
      for (const other of others) assert.deepEqual(other, first);
      return true;
    });
  }

  async #contents(member: TestMember): Promise<string[]> {
    const { header, kvs } = await this.call(member, KV.Range, { key: '\0', rangeEnd: '\0' });
    const lines = [`revision ${header?.revision}`];
    const revision = header?.revision as number;
    const hasHistory = await this.call(member, KV.Range, { key: 'a', revision: revision - 1 }).then(
      Boolean,
      () => false,
    );
    // At the compacted revision itself, releases differ in what they hash.
    if (hasHistory) {
      const { hash, compactRevision } = await this.call(member, Maintenance.HashKV, { revision });
      lines.push(`compacted at ${compactRevision}, hash ${hash}`);
    }
    lines.push(...kvs.map((kv) => `key ${Object.values(kv).join(' ')}`));
    for (const { ID } of (await this.call(member, Lease.LeaseLeases)).leases) lines.push(`lease ${ID}`);
    for (const name of (await this.call(member, Auth.UserList)).users) {
      lines.push(`user ${name}: ${(await this.call(member, Auth.UserGet, { name })).roles}`);
    }
    for (const role of (await this.call(member, Auth.RoleList)).roles) {
      const { perm } = await this.call(member, Auth.RoleGet, { role });
      lines.push(`role ${role}: ${perm.map((held) => Object.values(held).join(' ')).sort()}`);
    }
    return lines.sort();
  }

  override async dispose(): Promise<void> {
    for (const channel of this.#channels.values()) channel.close({ force: true });
    await super.dispose();
  }
}
