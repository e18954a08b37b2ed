// Starts proxies as processes, with clients that are closed when the test ends.

import type { TestContext } from 'node:test';
import { type ClientOptions, EtcdClient } from '@quorate/client';
import {
  type MessageInit,
  services,
  type WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '@quorate/proto';
import {
  type CallStatus,
  type ClientStream,
  connectGrpc,
  type GrpcChannel,
  type Metadata,
} from '@quorate/wire';
import { Child } from '../harness/child.ts';
import { eventually, type MemberKind, programOf } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';

export const TIMEOUT_MS = 40_000;

export async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  await eventually(what, TIMEOUT_MS, async () => (await condition()) || undefined);
}

export function text(bytes: Uint8Array | undefined): string {
  return Buffer.from(bytes ?? []).toString();
}

export interface RunningProxy {
  readonly port: number;
  readonly url: string;
  log(): string;
  stop(): Promise<unknown>;
}

/**
 * Runs `etcd` in a directory of its own until it logs `ready`. ADDRESS in an argument stands for a free address.
 * Rejects with the log if it exits first.
 */
export async function startEtcd(
  t: TestContext,
  ready: string,
  args: readonly string[],
  kind: MemberKind = 'ours',
): Promise<RunningProxy> {
  const port = await freePort();
  const directory = temporaryDirectory();
  const words = args.map((word) => word.replace('ADDRESS', `127.0.0.1:${port}`));
  const child = new Child([...programOf(kind), ...words], { cwd: directory.path });
  const stop = (): Promise<unknown> => child.end('SIGTERM').then(() => child.exited);
  t.after(() => stop().then(directory.dispose));
  await child.prints(ready, TIMEOUT_MS);
  return { port, url: `http://127.0.0.1:${port}`, log: () => child.output, stop };
}

export function startGrpcProxy(t: TestContext, endpoints: string, ...args: string[]): Promise<RunningProxy> {
  return startEtcd(t, 'started gRPC proxy', [
    'grpc-proxy',
    'start',
    '--listen-addr=ADDRESS',
    `--endpoints=${endpoints}`,
    ...args,
  ]);
}

export function startGateway(t: TestContext, endpoints: string): Promise<RunningProxy> {
  return startEtcd(t, 'ready to proxy', [
    'gateway',
    'start',
    '--listen-addr=ADDRESS',
    `--endpoints=${endpoints}`,
  ]);
}

export function startV2Proxy(t: TestContext, ...args: string[]): Promise<RunningProxy> {
  return startEtcd(t, 'endpoints found', ['--proxy=on', '--listen-client-urls=http://ADDRESS', ...args]);
}

export function clientOf(t: TestContext, url: string, options: Partial<ClientOptions> = {}): EtcdClient {
  const client = new EtcdClient({ endpoints: [url], timeoutMs: TIMEOUT_MS, ...options });
  t.after(() => client.close());
  return client;
}

export function channelTo(t: TestContext, port: number): GrpcChannel {
  const channel = connectGrpc({ host: '127.0.0.1', port }, {});
  t.after(() => channel.close({ force: true }));
  return channel;
}

export function putV2(url: string, key: string, value: string): Promise<Response> {
  return fetch(`${url}/v2/keys/${key}`, { method: 'PUT', body: new URLSearchParams({ value }) });
}

export async function metric(url: string, name: string): Promise<number> {
  const lines = (await (await fetch(url)).text()).split('\n');
  return Number(lines.find((line) => line.startsWith(`${name} `))?.slice(name.length));
}

/** A watch stream that does not reconnect, so that it shows exactly what the proxy sent. */
export class RawWatch {
  readonly responses: WatchResponse[] = [];
  readonly stream: ClientStream;
  status: CallStatus | undefined;

  constructor(t: TestContext, port: number, metadata?: Metadata) {
    this.stream = channelTo(t, port).stream(services.Watch.Watch.path, { metadata });
    this.stream.onMessage = (message) => this.responses.push(WatchResponse.decode(message));
    this.stream.onEnd = (status) => {
      this.status = status;
    };
  }

  get keys(): string[] {
    return this.responses.flatMap(({ events }) => events.map(({ kv }) => text(kv?.key)));
  }

  send(request: MessageInit<WatchRequest>): void {
    this.stream.send(WatchRequest.encode(WatchRequest.from(request)));
  }

  create(createRequest: MessageInit<WatchCreateRequest>): Promise<WatchResponse> {
    const before = this.responses.length;
    this.send({ createRequest });
    return eventually('a create response', TIMEOUT_MS, async () =>
      this.responses.slice(before).find(({ created }) => created),
    );
  }
}
