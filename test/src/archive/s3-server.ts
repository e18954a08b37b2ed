// SeaweedFS as an S3 server on loopback, behind a proxy that injects faults.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { openObjectStore } from '@quorate/server/internal';
import { eventually, sleep } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';

const WEED = process.env['QUORATE_WEED'] ?? 'weed';
export const hasWeed = spawnSync(WEED, ['server', '-h']).error === undefined;
export const CREDENTIALS = {
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test-secret',
  AWS_SESSION_TOKEN: '',
};

export type Fault = 'reset' | 'status 503' | 'slow' | undefined;

export interface S3Server {
  /** The URL of an archive, reached through the proxy or directly. */
  url(prefix: string, via: 'proxy' | 'direct'): string;
  fault: (method: string, path: string) => Fault;
  stop(): Promise<void>;
}

export async function startS3(): Promise<S3Server> {
  const directory = temporaryDirectory();
  const config = join(directory.path, 's3.json');
  const credentials = [
    { accessKey: CREDENTIALS.AWS_ACCESS_KEY_ID, secretKey: CREDENTIALS.AWS_SECRET_ACCESS_KEY },
  ];
  writeFileSync(config, JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }] }));
  const [port, proxyPort] = [await freePort(), await freePort()];
  const args = [
    ...['server', `-dir=${directory.path}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false'],
    ...[
      '-master.volumeSizeLimitMB=64',
      '-volume.max=50',
      '-volume.minFreeSpace=0',
      '-s3',
      `-s3.config=${config}`,
    ],
    ...[`-s3.port=${port}`, `-s3.port.grpc=${await freePort()}`, '-s3.port.iceberg=0'],
    ...['s3', 'filer'].map((part) => `-${part}.localSocket=${join(directory.path, `${part}.sock`)}`),
  ];
  for (const part of ['master', 'volume', 'filer']) {
    args.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`);
  }
  const weed = spawn(WEED, args, { cwd: directory.path, stdio: 'ignore' });
  const exited = once(weed, 'exit');
  const proxy = createServer(async (incoming, response) => {
    const { method = '', url: path = '', headers } = incoming;
    const fault = server.fault(method, path);
    if (fault === 'reset') return void response.destroy();
    if (fault === 'status 503')
      return void response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>');
    if (fault === 'slow') await sleep(1500);
    const outgoing = request({ host: '127.0.0.1', port, method, path, headers }, (reply) => {
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers));
    });
    response.on('close', () => response.writableFinished || outgoing.destroy());
    incoming.pipe(outgoing).on('error', () => response.destroy());
  }).listen(proxyPort, '127.0.0.1');
  const server: S3Server = {
    url: (prefix, via) =>
      `s3://bucket/${prefix}?endpoint=http://127.0.0.1:${via === 'proxy' ? proxyPort : port}`,
    fault: () => undefined,
    async stop() {
      proxy.close().closeAllConnections();
      weed.kill('SIGKILL');
      await exited;
      directory.dispose();
    },
  };
  // SeaweedFS creates a bucket at an administrator's first put.
  const probe = openObjectStore(server.url('probe', 'direct'));
  await eventually('SeaweedFS to start', 120_000, () =>
    probe.put('a/b', new Uint8Array(1)).then(() => true),
  ).catch((error: unknown) => server.stop().then(() => Promise.reject(error)));
  return server;
}
