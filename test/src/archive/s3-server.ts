// SeaweedFS or MinIO as an S3 server on loopback, behind a proxy that injects faults.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { openObjectStore } from '@quorate/server/internal';
import { Child } from '../harness/child.ts';
import { eventually, sleep } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';
import { tool } from '../harness/tools.ts';

export const WEED = tool('seaweedfs/bin/weed');
export const MINIO = tool('minio/bin/minio');
export const CREDENTIALS = {
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test-secret',
  AWS_SESSION_TOKEN: '',
};

export const MINIO_MAX_VERSIONS = 5;

export type Fault = 'reset' | 'status 503' | 'slow' | undefined;

/** Only for MinIO. */
interface BucketOptions {
  readonly isVersioned: boolean;
}

export interface S3Server {
  /** The URL of an archive, reached through the proxy or directly. */
  url(prefix: string, via: 'proxy' | 'direct'): string;
  fault: (method: string, path: string) => Fault;
  stop(): Promise<void>;
}

/** SeaweedFS creates a bucket at an administrator's first put. */
export async function weedArguments(directory: string, port: number): Promise<string[]> {
  const args = [
    ...['server', `-dir=${directory}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false'],
    ...['-master.volumeSizeLimitMB=64', '-volume.max=50', '-volume.minFreeSpace=0', '-s3'],
    ...[`-s3.port=${port}`, `-s3.port.grpc=${await freePort()}`, '-s3.port.iceberg=0'],
    ...['s3', 'filer'].map((part) => `-${part}.localSocket=${join(directory, `${part}.sock`)}`),
  ];
  for (const part of ['master', 'volume', 'filer']) {
    args.push(`-${part}.port=${await freePort()}`, `-${part}.port.grpc=${await freePort()}`);
  }
  return args;
}

async function spawnWeed(directory: string, port: number): Promise<Child> {
  const config = join(directory, 's3.json');
  const credentials = [
    { accessKey: CREDENTIALS.AWS_ACCESS_KEY_ID, secretKey: CREDENTIALS.AWS_SECRET_ACCESS_KEY },
  ];
  writeFileSync(config, JSON.stringify({ identities: [{ name: 'test', credentials, actions: ['Admin'] }] }));
  const args = await weedArguments(directory, port);
  return new Child([WEED, ...args, `-s3.config=${config}`], { cwd: directory });
}

export function minioCommand(program: string, directory: string, port: number): string[] {
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: CREDENTIALS.AWS_ACCESS_KEY_ID,
    MINIO_ROOT_PASSWORD: CREDENTIALS.AWS_SECRET_ACCESS_KEY,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    MINIO_API_OBJECT_MAX_VERSIONS: String(MINIO_MAX_VERSIONS),
    PATH: process.env['PATH'],
  };
  const args = ['server', '--quiet', `--address=127.0.0.1:${port}`, join(directory, 'data')];
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  return ['env', '-i', ...variables, program, ...args];
}

/** The objects of a versioned bucket are locked for a day. */
export function createBucket(port: number, { isVersioned }: BucketOptions): void {
  const user = `${CREDENTIALS.AWS_ACCESS_KEY_ID}:${CREDENTIALS.AWS_SECRET_ACCESS_KEY}`;
  const signed = [
    '--aws-sigv4',
    'aws:amz:us-east-1:s3',
    '-u',
    user,
    '-H',
    'x-amz-content-sha256: UNSIGNED-PAYLOAD',
  ];
  const put = (query: string, ...args: string[]): unknown =>
    execFileSync(
      'curl',
      ['-sS', '--noproxy', '*', '-X', 'PUT', ...signed, ...args, `http://127.0.0.1:${port}/bucket${query}`],
      { stdio: 'pipe' },
    );
  put('', '-H', `x-amz-bucket-object-lock-enabled: ${isVersioned}`);
  if (!isVersioned) return;
  const rule = '<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule>';
  const enabled = '<ObjectLockEnabled>Enabled</ObjectLockEnabled>';
  put(
    '?object-lock=',
    '--fail',
    '-d',
    `<ObjectLockConfiguration>${enabled}${rule}</ObjectLockConfiguration>`,
  );
}

export async function startS3(
  kind: 'SeaweedFS' | 'MinIO',
  bucket: BucketOptions = { isVersioned: true },
): Promise<S3Server> {
  const directory = temporaryDirectory();
  const [port, proxyPort] = [await freePort(), await freePort()];
  const child =
    kind === 'MinIO'
      ? new Child(minioCommand(MINIO, directory.path, port))
      : await spawnWeed(directory.path, port);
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
      await child.end('SIGKILL');
      directory.dispose();
    },
  };
  const probe = openObjectStore(server.url('probe', 'direct'));
  await eventually(`${kind} to start`, 120_000, async () => {
    if (kind === 'MinIO') createBucket(port, bucket);
    await probe.put('a/b', new Uint8Array(1));
    return true;
  }).catch((error: unknown) => server.stop().then(() => Promise.reject(error)));
  return server;
}
