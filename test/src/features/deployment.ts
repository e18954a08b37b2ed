// What a cluster with some features needs: its members' flags, certificates, a password, a trace collector and a gRPC proxy.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '@quorate/base/testing';
import { EtcdClient, V2Client } from '@quorate/client';
import { Draw } from '@quorate/simulator';
import { type ClientTlsOptions, createServer, GrpcRouter, type WireServer } from '@quorate/wire';
import { CertificateAuthority } from '../harness/certificates.ts';
import { Child } from '../harness/child.ts';
import { programOf, type TestMember } from '../harness/member.ts';
import type { Features } from './features.ts';

const TRACE_EXPORT_PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
const ROOT = { name: 'root', password: 'a password for tests' };
/** The prefix whose quota the clients reach. */
export const QUOTA = { prefix: 'quota/', keys: 4 } as const;
export const COMPACTION_RETENTION_MS = 10_000;

export class Deployment {
  readonly features: Features;
  /** For clients. */
  readonly tls: ClientTlsOptions | undefined;
  readonly user: typeof ROOT | undefined;
  readonly archiveUrl: string;
  traceExports = 0;
  readonly #directory: string;
  readonly #authority: CertificateAuthority | undefined;
  readonly #draw: Draw;
  #collector: WireServer | undefined;
  #collectorAddress = '';
  #proxy: Child | undefined;

  constructor(features: Features, seed: number, directory: string) {
    this.features = features;
    this.#directory = directory;
    this.#draw = new Draw(seed, 'deployment');
    mkdirSync(join(directory, 'archive'), { recursive: true });
    writeFileSync(join(directory, 'password'), ROOT.password);
    this.#authority = features.tls ? new CertificateAuthority(directory, 'ca') : undefined;
    this.tls = this.#authority && { ca: readFileSync(this.#authority.cert) };
    this.user = features.auth ? ROOT : undefined;
    this.archiveUrl = `file://${join(directory, 'archive')}`;
  }

  /** @param host the address at which members reach this process */
  async startCollector(host: string): Promise<void> {
    const grpc = new GrpcRouter().unary(TRACE_EXPORT_PATH, (call) => {
      this.traceExports++;
      call.reply([]);
    });
    this.#collector = createServer({ grpc });
    const { port } = await this.#collector.listen({ host, port: await freePort() });
    this.#collectorAddress = `${host}:${port}`;
  }

  pathOf({ name }: TestMember, part: 'audit' | 'backups' | 'etcd.log'): string {
    return join(this.#directory, name, part);
  }

  /** Sets the member's URL schemes, so it precedes the first start of any member. @returns its flags */
  configure(member: TestMember): string[] {
    const tls = this.issueCertificate(member);
    if (member.kind !== 'ours') return tls;
    const { features } = this;
    mkdirSync(this.pathOf(member, 'backups'), { recursive: true });
    const flags: Record<keyof Features, readonly string[]> = {
      tls,
      // The v2 clients have no credentials.
      auth: [
        `--root-password-file=${join(this.#directory, 'password')}`,
        '--bcrypt-cost=4',
        '--enable-v2=true',
      ],
      audit: [
        `--audit-log=${join(this.pathOf(member, 'audit'), 'audit.log')}`,
        `--audit-log-level=${features.audit}`,
        '--audit-log-rotation-config-json={"maxsize":1}',
      ],
      archive: [`--archive-url=${this.archiveUrl}`],
      backups: [`--backup-dir=${this.pathOf(member, 'backups')}`, '--backup-interval=15s', '--backup-keep=3'],
      prefixQuotas: [
        `--prefix-quota=${QUOTA.prefix}=${QUOTA.keys}keys,e=1GiB,lease=1GiB,queue/=1GiB,soak/=1GiB`,
      ],
      tracing: [
        '--enable-distributed-tracing',
        `--distributed-tracing-address=${this.#collectorAddress}`,
        '--distributed-tracing-sampling-rate=200000',
      ],
      compaction: [`--auto-compaction-retention=${COMPACTION_RETENTION_MS / 1000}s`],
      autoDefrag: ['--auto-defrag'],
      priorities: [`--leader-priority=${this.#draw.whole(-2, 2)}`],
      selfHeal: ['--self-heal', ...(features.auth ? [`--join-user=${ROOT.name}:${ROOT.password}`] : [])],
    };
    const isOn = (name: keyof Features): boolean => features[name] !== false && features[name] !== 'off';
    return [
      `--log-outputs=stderr,${this.pathOf(member, 'etcd.log')}`,
      ...(Object.keys(flags) as (keyof Features)[]).filter(isOn).flatMap((name) => flags[name]),
    ];
  }

  /** Replaces its certificate, if it has one. @returns its TLS flags */
  issueCertificate(member: TestMember): string[] {
    const authority = this.#authority;
    if (authority === undefined) return [];
    const { name, peerHost } = member;
    const { cert, key } = authority.issue(name, { commonName: name, alternativeNames: [`IP:${peerHost}`] });
    member.clientScheme = member.peerScheme = 'https';
    return [
      ...['', 'peer-'].flatMap((side) => [`--${side}cert-file=${cert}`, `--${side}key-file=${key}`]),
      `--peer-trusted-ca-file=${authority.cert}`,
      '--peer-client-cert-auth',
      ...(this.features.selfHeal ? [`--join-cacert=${authority.cert}`] : []),
    ];
  }

  /** @returns the URL of a gRPC proxy for these members */
  async startProxy(members: readonly TestMember[]): Promise<string> {
    const address = `127.0.0.1:${await freePort()}`;
    this.#proxy = new Child([
      ...programOf('ours'),
      ...['grpc-proxy', 'start', `--listen-addr=${address}`],
      `--endpoints=${members.map(({ clientURL }) => clientURL).join()}`,
      ...(this.#authority === undefined ? [] : [`--cacert=${this.#authority.cert}`]),
    ]);
    await this.#proxy.prints('started gRPC proxy');
    return `http://${address}`;
  }

  client(endpoints: readonly string[], dialTimeoutMs?: number): EtcdClient {
    const { tls, user } = this;
    return new EtcdClient({ endpoints, dialTimeoutMs, tls, username: user?.name, password: user?.password });
  }

  v2Client(endpoint: string, headerTimeoutMs?: number): V2Client {
    return new V2Client({ endpoints: [endpoint], tls: this.tls, headerTimeoutMs });
  }

  async dispose(): Promise<void> {
    await this.#proxy?.kill();
    this.#collector?.destroy();
  }
}
