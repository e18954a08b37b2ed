// A cluster of three, or a pair with a witness, with TLS, authentication and an archive, and an operator's shell that reaches it.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import type { Finding } from '@quorate/admin';
import { EtcdClient } from '@quorate/client';
import { eventually, TestCluster, type TestMember } from '../../harness/cluster.ts';
import type { MockS3 } from '../../harness/mock-s3.ts';
import { command } from '../../harness/process.ts';
import { run } from '../../robustness/commands.ts';

export const PASSWORD = 'a-s3cret';
export const QUOTA_BYTES = 16 * 1024 * 1024;
const SETTLE_MS = 60_000;

export type Shape = 'ours' | 'pair' | 'go';

export interface Report {
  readonly summary: string;
  readonly findings: readonly Finding[];
}

/** How the operator passes the connection settings: as flags, as exported variables, or as variables of one command. */
export const SHELLS = ['flags', 'exported', 'inline'] as const;

/** Runs a line in the operator's shell. The operator types the password whenever it is asked for. */
export function paste(
  line: string,
  variables: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; stdout: string; output: string }> {
  const PATH = [dirname(command('etcdctl')), dirname(process.execPath), process.env['PATH']].join(delimiter);
  const env = { PATH, ...variables };
  return new Promise((resolve) => {
    const child = execFile('bash', ['--norc', '-c', line], { env }, (_, stdout, stderr) =>
      resolve({ code: child.exitCode, stdout, output: `$ ${line}\n${stdout}${stderr}` }),
    );
    child.stdin?.on('error', () => {}).end(`${PASSWORD}\n`.repeat(3));
  });
}

export class Stage {
  readonly kind: 'ours' | 'go';
  /** It takes the place of m2 in a pair. A directory would not do, because a member's slow syncs would reach it too. */
  readonly witness: MockS3 | undefined;
  readonly cluster: TestCluster;
  shell: (typeof SHELLS)[number] = 'flags';
  /** A space in the path checks the quoting. */
  readonly #certificates = join(tmpdir(), 'the certificates');

  constructor(kind: 'ours' | 'go', witness?: MockS3) {
    this.kind = kind;
    this.witness = witness;
    Object.assign(process.env, witness?.environment);
    this.cluster = new TestCluster(
      [
        '--strict-reconfig-check=false',
        '--bcrypt-cost=4',
        '--enable-v2=false',
        `--quota-backend-bytes=${QUOTA_BYTES}`,
      ],
      [
        `--archive-url=file://${join(tmpdir(), 'archive')}`,
        ...(witness ? [`--witness-url=${witness.url('pair')}`] : []),
      ],
    );
  }

  /** The operator's endpoint is m1. */
  get members(): [TestMember, ...TestMember[]] {
    const [m1, m2, m3] = this.cluster.members as [TestMember, TestMember, TestMember];
    return this.witness === undefined ? [m1, m2, m3] : [m1, m3];
  }

  /** Most incidents strike m3. */
  get victim(): TestMember {
    return this.cluster.members[2] as TestMember;
  }

  async create(): Promise<void> {
    const certs = ['certs', `--dir=${this.#certificates}`, '--member=node=127.0.0.1'];
    await run(process.execPath, [command('etcdutl'), ...certs]);
    while (this.cluster.members.length < 3) await this.cluster.make(this.kind);
    const volume = this.victim.dataDir;
    mkdirSync(volume);
    await run('mount', ['-t', 'tmpfs', '-o', 'size=512m,mode=700', 'none', volume]);
    for (const member of this.members) this.start(member, [], 'new', this.members);
    await this.serving(this.members);
    await this.using(this.members[0], async ({ auth }) => {
      await auth.userAdd({ name: 'root', password: PASSWORD });
      await auth.userGrantRole('root', 'root');
      await auth.enable();
    });
  }

  urlOf(member: TestMember): string {
    return member.clientURL.replace('http:', 'https:');
  }

  start(
    member: TestMember,
    args: readonly string[] = [],
    state: 'new' | 'existing' = 'existing',
    peers: readonly TestMember[] = this.members,
  ): void {
    const url = this.urlOf(member);
    // As with default flags, m1 advertises a URL that leads to another cluster from the operator's host.
    const advertised = member === this.members[0] ? 'http://127.0.0.1:2379' : url;
    this.cluster.startMember(member, state, peers, [
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${advertised}`],
      ...[`--cert-file=${this.#file('node.crt')}`, `--key-file=${this.#file('node.key')}`],
      ...args,
    ]);
  }

  client(...members: TestMember[]): EtcdClient {
    const tls = { ca: readFileSync(this.#file('ca.crt')) };
    return new EtcdClient({
      endpoints: members.map((member) => this.urlOf(member)),
      tls,
      username: 'root',
      password: PASSWORD,
    });
  }

  async using<T>(member: TestMember, work: (client: EtcdClient) => Promise<T>): Promise<T> {
    const client = this.client(member);
    try {
      return await work(client);
    } finally {
      client.close();
    }
  }

  async serving(members: readonly TestMember[]): Promise<void> {
    const read = (member: TestMember): Promise<unknown> =>
      this.using(member, ({ kv }) => kv.range({ key: 'k' }, { timeoutMs: 1000 }));
    await Promise.all(
      members.map((member) => eventually(`${member.name} to serve`, SETTLE_MS, () => read(member))),
    );
  }

  /** Makes m1 the leader, so that an incident at m3 strikes a follower. */
  async leadFromFirst(): Promise<void> {
    const statusOf = (member: TestMember) =>
      this.using(member, ({ maintenance }) => maintenance.status(this.urlOf(member)));
    await eventually('m1 to lead', SETTLE_MS, async () => {
      const { leader, header } = await statusOf(this.members[0]);
      if (leader === header?.memberId) return true;
      const move = (member: TestMember) =>
        this.using(member, ({ maintenance }) =>
          maintenance.moveLeader(header?.memberId as bigint, { timeoutMs: 5000 }),
        );
      await Promise.any(this.members.slice(1).map(move));
      return undefined;
    });
  }

  paste(line: string): ReturnType<typeof paste> {
    return paste(line, this.shell === 'exported' ? this.#variables() : {});
  }

  /** Runs doctor until its report passes the check. */
  examine(check: (report: Report) => void): Promise<Report> {
    const variables = this.#variables();
    const line = {
      flags: `etcdctl --endpoints ${variables.ETCDCTL_ENDPOINTS} --cacert '${variables.ETCDCTL_CACERT}' --user ${variables.ETCDCTL_USER}`,
      exported: 'etcdctl',
      inline: `${Object.entries(variables)
        .map(([name, value]) => `${name}='${value}'`)
        .join(' ')} etcdctl`,
    }[this.shell];
    let last = '';
    return eventually('the expected report', SETTLE_MS, async () => {
      const { code, stdout, output } = await this.paste(`${line} doctor -w json`);
      last = output;
      const report = JSON.parse(stdout) as Report;
      assert.equal(code, report.findings.length === 0 ? 0 : 1);
      check(report);
      return report;
    }).catch((error: Error) => assert.fail(`${error.message}\n${last}`));
  }

  #file(name: string): string {
    return join(this.#certificates, name);
  }

  #variables() {
    return {
      ETCDCTL_ENDPOINTS: this.urlOf(this.members[0]),
      ETCDCTL_CACERT: this.#file('ca.crt'),
      ETCDCTL_USER: `root:${PASSWORD}`,
    };
  }
}
