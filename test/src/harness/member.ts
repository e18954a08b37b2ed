// A member as a process, of Quorate or of Go etcd. The tests, the robustness run and the benchmarks all start members here.
import assert from 'node:assert/strict';
import { freePort } from '@quorate/base/testing';
import { HashKVRequest, HashKVResponse, services } from '@quorate/proto';
import { connectGrpc } from '@quorate/wire';
import { Child, type ChildOptions } from './child.ts';
import { command, GO_ETCD, NEWER_GO_ETCD } from './tools.ts';

export type MemberKind = 'ours' | 'go' | 'newer-go';

/** The command of a member, without its flags. */
export function programOf(kind: MemberKind): [string, ...string[]] {
  if (kind === 'ours') return [process.execPath, command('etcd')];
  return [kind === 'go' ? GO_ETCD : NEWER_GO_ETCD];
}

/** The flags that tell a member about its cluster. */
export function initialCluster(
  members: readonly Pick<TestMember, 'name' | 'peerURL'>[],
  state: 'new' | 'existing' = 'new',
): string[] {
  const list = members.map(({ name, peerURL }) => `${name}=${peerURL}`).join();
  return ['--initial-cluster', list, '--initial-cluster-state', state];
}

/** A gateway response whose status is not 200. */
export class GatewayError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export interface MemberInfo {
  readonly ID: string;
  readonly name: string;
  readonly isLearner: boolean;
  readonly peerURLs: readonly string[];
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');

export class TestMember {
  readonly name: string;
  readonly kind: MemberKind;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  clientScheme: 'http' | 'https' = 'http';
  peerScheme: 'http' | 'https' = 'http';
  clientHost = '127.0.0.1';
  peerHost = '127.0.0.1';
  /** Differs from `peerPort` if a proxy listens there. */
  peerListenPort: number;
  /** The output of all its starts. */
  log = '';
  /** Replaces the command of its kind. */
  program: [string, ...string[]] | undefined;
  #child: Child | undefined;

  constructor(name: string, kind: MemberKind, clientPort: number, peerPort: number, dataDir: string) {
    this.name = name;
    this.kind = kind;
    this.clientPort = clientPort;
    this.peerPort = peerPort;
    this.peerListenPort = peerPort;
    this.dataDir = dataDir;
  }

  /** A member on free loopback ports, not yet started. */
  static async create(name: string, kind: MemberKind, dataDir: string): Promise<TestMember> {
    return new TestMember(name, kind, await freePort(), await freePort(), dataDir);
  }

  get clientURL(): string {
    return `${this.clientScheme}://${this.clientHost}:${this.clientPort}`;
  }

  get peerURL(): string {
    return `${this.peerScheme}://${this.peerHost}:${this.peerPort}`;
  }

  /** The process of its last start. */
  get child(): Child {
    return this.#child ?? assert.fail(`${this.name} has not been started`);
  }

  get pid(): number {
    return this.#child?.pid as number;
  }

  get running(): boolean {
    return this.#child?.running === true;
  }

  /** `args` override the member's own flags. */
  start(args: readonly string[], options: ChildOptions = {}): void {
    const all = [
      ...['--name', this.name, '--data-dir', this.dataDir],
      ...['--listen-client-urls', this.clientURL, '--advertise-client-urls', this.clientURL],
      ...['--listen-peer-urls', `${this.peerScheme}://${this.peerHost}:${this.peerListenPort}`],
      ...['--initial-advertise-peer-urls', this.peerURL],
      ...(this.kind === 'go' ? ['--logger', 'zap', '--log-outputs', 'stderr', '--enable-v2'] : []),
      ...args,
    ];
    const onOutput = (text: string): void => {
      this.log += text;
      options.onOutput?.(text);
    };
    this.#child = new Child([...(this.program ?? programOf(this.kind)), ...all], { ...options, onOutput });
  }

  isHealthy(): Promise<boolean> {
    return fetch(`${this.clientURL}/health`, { signal: AbortSignal.timeout(30_000) }).then(
      ({ ok }) => ok,
      () => false,
    );
  }

  /** Waits until /health succeeds. @throws Error with the log if the member exits first, or takes too long */
  healthy(timeoutMs?: number): Promise<void> {
    return this.child.waitFor(`${this.name} to become healthy`, () => this.isHealthy(), timeoutMs);
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await this.#child?.end(signal);
  }

  /** See `Child.dispose`. */
  async dispose(): Promise<void> {
    await this.#child?.dispose();
  }

  /** Waits until the process ends by itself. */
  async ended(): Promise<void> {
    await this.#child?.ended;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.signal(signal);
  }

  /** Calls the JSON gateway. @throws GatewayError, or another error if there is no response */
  async call(path: string, body: unknown, timeoutMs = 5000): Promise<Record<string, unknown>> {
    const response = await fetch(`${this.clientURL}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeoutMs),
    });
    const text = await response.text();
    if (response.status !== 200) throw new GatewayError(response.status, text);
    return JSON.parse(text) as Record<string, unknown>;
  }

  async put(key: string, value: string, timeoutMs?: number): Promise<void> {
    await this.call('kv/put', { key: base64(key), value: base64(value) }, timeoutMs);
  }

  async get(key: string, options: { readonly serializable?: boolean } = {}): Promise<string | undefined> {
    const answer = await this.call('kv/range', { key: base64(key), ...options });
    const kvs = (answer['kvs'] ?? []) as readonly { readonly value?: string }[];
    return kvs[0] === undefined ? undefined : Buffer.from(kvs[0].value ?? '', 'base64').toString();
  }

  /** Number of keys with a prefix. */
  async count(prefix: string): Promise<number> {
    const end = prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
    const body = { key: base64(prefix), range_end: base64(end), count_only: true };
    return Number((await this.call('kv/range', body))['count'] ?? 0);
  }

  async status(): Promise<{ id: string; leader: string; revision: number; raftIndex: number }> {
    const answer = await this.call('maintenance/status', {});
    const header = answer['header'] as Record<string, string>;
    return {
      id: header['member_id'] as string,
      leader: (answer['leader'] as string | undefined) ?? '0',
      revision: Number(header['revision'] ?? 0),
      raftIndex: Number(answer['raftIndex'] ?? 0),
    };
  }

  async members(): Promise<MemberInfo[]> {
    const answer = await this.call('cluster/member/list', {});
    return (answer['members'] as Record<string, unknown>[]).map((member) => ({
      ID: member['ID'] as string,
      name: (member['name'] as string | undefined) ?? '',
      isLearner: member['isLearner'] === true,
      peerURLs: member['peerURLs'] as string[],
    }));
  }

  /** Over gRPC: the gateway of Go etcd 3.4 serves another RPC at this path. */
  async hashKv(revision: number): Promise<string> {
    const channel = await connectGrpc({ host: this.clientHost, port: this.clientPort });
    try {
      const request = HashKVRequest.encode(HashKVRequest.create({ revision }));
      const { HashKV } = services.Maintenance;
      const answer = HashKVResponse.decode(await channel.unary(HashKV.path, request, { timeoutMs: 5000 }));
      return `${answer.hash}@${answer.compactRevision}`;
    } finally {
      channel.close();
    }
  }

  async v2(method: string, path: string): Promise<string> {
    const response = await fetch(`${this.clientURL}/v2/keys${path}`, {
      method,
      signal: AbortSignal.timeout(5000),
    });
    return response.text();
  }
}
