// What one member costs while kube-apiserver does a fixed amount of work on it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { tlsFiles, tlsPem } from '../certificates.ts';
import type { RunningServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';

const OBJECTS = 3200;
const WRITERS = 16;
const START_TIMEOUT_MS = 120_000;
const LOG_TAIL_CHARACTERS = 2000;
const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';

function apiServerFlags(member: RunningServer, port: number): string[] {
  const { ca, cert, key } = tlsFiles;
  return Object.entries({
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': port,
    'endpoint-reconciler-type': 'none',
    'tls-cert-file': cert,
    'tls-private-key-file': key,
    'client-ca-file': ca,
    'service-account-issuer': 'benchmark',
    'service-account-key-file': cert,
    'service-account-signing-key-file': key,
    'etcd-servers': member.url,
    'etcd-cafile': ca,
    'etcd-certfile': cert,
    'etcd-keyfile': key,
  }).map(([flag, value]) => `--${flag}=${value}`);
}

type Call = (method: string, path: string, body?: object) => Promise<void>;

function caller(port: number, agent: https.Agent): Call {
  return async (method, path, body) => {
    const headers = { 'content-type': 'application/json' };
    const request = https.request({ host: '127.0.0.1', port, agent, method, path, headers });
    const [response] = await once(request.end(JSON.stringify(body)), 'response');
    const result = await text(response);
    if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${result}`);
  };
}

async function whenReady(call: Call): Promise<void> {
  const deadlineMs = performance.now() + START_TIMEOUT_MS;
  for (;;) {
    try {
      await call('GET', '/readyz');
      return await call('GET', '/api/v1/namespaces/default');
    } catch (cause) {
      if (performance.now() > deadlineMs) throw new Error('kube-apiserver did not start', { cause });
      await sleep(200);
    }
  }
}

async function churn(call: Call, writer: number): Promise<void> {
  const names = Array.from({ length: OBJECTS / WRITERS }, (_, at) => `map-${writer}-${at}`);
  const version = (name: string, fill: string): object => ({
    metadata: { name },
    data: { text: fill.repeat(1024) },
  });
  for (const name of names) await call('POST', CONFIG_MAPS, version(name, 'a'));
  await call('GET', CONFIG_MAPS);
  for (const name of names) await call('PUT', `${CONFIG_MAPS}/${name}`, version(name, 'b'));
  for (const name of names) await call('DELETE', `${CONFIG_MAPS}/${name}`);
}

async function measure(member: RunningServer): Promise<Figure[]> {
  const port = member.port + 2;
  const apiServer = spawn('kube-apiserver', apiServerFlags(member, port), {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = text(apiServer.stderr);
  const kill = (): boolean => apiServer.kill('SIGKILL');
  process.on('exit', kill);
  const agent = new https.Agent({ ...tlsPem, keepAlive: true });
  try {
    const call = caller(port, agent);
    const failed = exited.then((log) =>
      Promise.reject(new Error(`kube-apiserver exited:\n${log.slice(-LOG_TAIL_CHARACTERS)}`)),
    );
    await Promise.race([whenReady(call), failed]);
    await Promise.all(Array.from({ length: WRITERS }, (_, writer) => churn(call, writer)));
    return [
      { name: 'CPU', unit: 's', value: member.cpuSeconds() },
      { name: 'peak RSS', unit: 'MiB', value: member.rssMb('VmHWM') },
    ];
  } finally {
    agent.destroy();
    process.off('exit', kill);
    kill();
    await exited;
  }
}

export const kubernetes: Workload = {
  name: 'kube-apiserver',
  what:
    `one member with mutual TLS. The API server starts, and ${WRITERS} clients create, list, update and delete ` +
    `${OBJECTS} config maps of 1 KiB. CPU time includes the member's start`,
  mutualTls: true,
  run: measure,
};
