// Runs existing workloads through each proxy. Both contenders' proxies get the same backend, a Quorate member, so that
// the ratio compares only the proxies.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Contender, memberNode, programOf } from '../programs.ts';
import { cpuSecondsOf, type RunningServer, startServer } from '../servers.ts';
import type { Figure, Workload } from '../workload.ts';
import { get, put } from './key-value.ts';
import { v2Get } from './v2.ts';
import { watch } from './watch.ts';

/** From the port of the runner's server to those of the backend and the proxy. */
const PORT_OFFSET = 1000;
const START_TIMEOUT_MS = 30_000;

type ProxyArgs = (backend: RunningServer, address: string) => string[];

export const subcommand =
  (name: string): ProxyArgs =>
  ({ port }, address) => [name, 'start', `--listen-addr=${address}`, `--endpoints=127.0.0.1:${port}`];

export const v2Proxy: ProxyArgs = ({ port, dataDir }, address) => [
  '--proxy=on',
  `--listen-client-urls=http://${address}`,
  `--initial-cluster=bench=http://127.0.0.1:${port + 1}`,
  `--data-dir=${join(dataDir, 'v2-proxy')}`,
];

async function waitUntilHealthy(port: number): Promise<void> {
  const deadlineMs = performance.now() + START_TIMEOUT_MS;
  while ((await fetch(`http://127.0.0.1:${port}/health`).catch(() => undefined))?.ok !== true) {
    if (performance.now() > deadlineMs)
      throw new Error('the proxy did not start; etcd 3.6 and later have no v2 proxy');
    await sleep(50);
  }
}

/** Runs the contender's proxy on `port` for the time of `use`. */
export async function withProxy<Result>(
  contender: Contender,
  args: ProxyArgs,
  backend: RunningServer,
  port: number,
  use: (pid: number | undefined) => Promise<Result>,
): Promise<Result> {
  const [command = '', ...start] = [...(contender === 'quorate' ? [memberNode] : []), programOf(contender)];
  const proxy = spawn(command, [...start, ...args(backend, `127.0.0.1:${port}`)], { stdio: 'ignore' });
  const exited = once(proxy, 'exit');
  try {
    await waitUntilHealthy(port);
    return await use(proxy.pid);
  } finally {
    proxy.kill('SIGKILL');
    await exited;
  }
}

function through(name: string, args: ProxyArgs, workload: Workload): Workload {
  const run = async ({ contender, port: firstPort }: RunningServer, seconds: number): Promise<Figure[]> => {
    const backend = await startServer('quorate', firstPort + PORT_OFFSET);
    const port = backend.port + PORT_OFFSET;
    return withProxy(contender, args, backend, port, async (pid) => {
      const cpuSeconds = (): number => cpuSecondsOf(pid);
      const cpuBefore = cpuSeconds();
      const figures = await workload.run({ ...backend, port, cpuSeconds }, seconds);
      const perSecond = figures.find((figure) => figure.name === 'throughput')?.value;
      if (perSecond === undefined) return figures;
      // Includes the CPU time of the warm-up, for both contenders.
      const value = ((cpuSeconds() - cpuBefore) * 1e6) / (perSecond * seconds);
      return [...figures, { name: 'proxy CPU per request', unit: 'µs', value }];
    }).finally(backend.dispose);
  };
  return { name, what: workload.what, run };
}

export const v2ProxyGet: Workload = through('v2-proxy', v2Proxy, v2Get);

export const proxyWorkloads: readonly Workload[] = [
  through('gateway', subcommand('gateway'), get),
  through('grpc-proxy-get', subcommand('grpc-proxy'), get),
  through('grpc-proxy-put', subcommand('grpc-proxy'), put),
  through('grpc-proxy-watch', subcommand('grpc-proxy'), watch),
];
