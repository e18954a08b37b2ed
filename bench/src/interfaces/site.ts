// What a measure works on: a filled member, and the further members and files that some measures share.
import { equal } from 'node:assert/strict';
import { join } from 'node:path';
import { EtcdClient } from '@quorate/client';
import { type Contender, ctlOf, memberNode } from '../programs.ts';
import { type RunningServer, startServer } from '../servers.ts';
import { type Contents, FOLDER_KEYS, fill, type Input, PREFIX } from './inputs.ts';
import { commandMs } from './output.ts';

export interface Measure {
  readonly name: string;
  /** Default: `ms`. */
  readonly unit?: string;
  /** Default: all. */
  readonly inputs?: readonly Input['id'][];
  /** Go etcd has no counterpart. */
  readonly isQuorateOnly?: boolean;
  /** An input on which Go etcd can exceed its own request timeout. */
  readonly goFailsOn?: Input['id'];
  /** The figure is the median of this many runs. Default: 1. */
  readonly runs?: number;
  run(site: Site): Promise<number>;
}

export class Site {
  readonly server: RunningServer;
  readonly input: Input;
  readonly contents: Contents;
  readonly client: EtcdClient;
  /** The length of a measure of a rate. */
  readonly seconds: number;
  readonly resources: AsyncDisposableStack;
  readonly #shared = new Map<string, Promise<unknown>>();
  #lastPort: number;

  constructor(parts: Pick<Site, 'server' | 'input' | 'contents' | 'client' | 'seconds' | 'resources'>) {
    ({ server: this.server, input: this.input, contents: this.contents } = parts);
    ({ client: this.client, seconds: this.seconds, resources: this.resources } = parts);
    this.#lastPort = parts.server.port;
  }

  /** The contents of `FIRST_FOLDER`. */
  get folder(): Contents {
    return { ...this.contents, keys: Math.min(this.contents.keys, FOLDER_KEYS) };
  }

  /** Makes something on its first use. */
  shared<T>(name: string, make: () => Promise<T>): Promise<T> {
    if (!this.#shared.has(name)) this.#shared.set(name, make());
    return this.#shared.get(name) as Promise<T>;
  }

  path(name: string): string {
    return join(this.server.dataDir, name);
  }

  /** The first of two unused ports. */
  nextPort(): number {
    this.#lastPort += 2;
    return this.#lastPort;
  }

  async startAnother(contender: Contender): Promise<RunningServer> {
    return this.resources.adopt(await startServer(contender, this.nextPort()), ({ dispose }) => dispose());
  }

  /** A Quorate member with the same contents, so that a ratio of clients or proxies compares only those. */
  async backend(): Promise<RunningServer> {
    if (this.server.contender === 'quorate') return this.server;
    return this.shared('backend', async () => {
      const backend = await this.startAnother('quorate');
      await using client = new EtcdClient({ endpoints: [backend.url] });
      await fill(client, this.input);
      return backend;
    });
  }

  etcdctl(...args: string[]): string[] {
    const { contender, url } = this.server;
    return [
      ...ctlOf('etcdctl', contender, memberNode),
      `--endpoints=${url}`,
      '--command-timeout=10m',
      ...args,
    ];
  }

  /** @returns the path of a snapshot of the member */
  snapshot(): Promise<string> {
    const path = this.path('shared.db');
    return this.shared('snapshot', () => commandMs(this.etcdctl('snapshot', 'save', path)).then(() => path));
  }

  async checkKeys(expected: number = this.contents.keys): Promise<void> {
    // A new client, because the member may have restarted.
    await using client = new EtcdClient({ endpoints: [this.server.url] });
    equal(await client.count(PREFIX), expected);
  }
}
