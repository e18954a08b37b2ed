// A single Go etcd 3.4 with its v2 API on, for comparisons.
import { Child } from './child.ts';
import { GO_ETCD } from './cluster.ts';
import { addressFlags, freePort, isHealthy, START_TIMEOUT_MS, temporaryDirectory } from './process.ts';

export interface GoMember {
  readonly clientPort: number;
  readonly peerPort: number;
  readonly child: Child;
  /** Stops it, and removes the data directory unless the caller named one. */
  dispose(): Promise<void>;
}

/** Starts the member and waits until it is healthy. `args` override the default flags. */
export async function startGoMember(dataDir?: string, args: readonly string[] = []): Promise<GoMember> {
  const directory = temporaryDirectory();
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const child = new Child([
    GO_ETCD,
    ...['--name', 'm', '--data-dir', dataDir ?? `${directory.path}/data`, '--enable-v2'],
    ...addressFlags(clientPort, peerPort),
    ...['--initial-cluster', `m=http://127.0.0.1:${peerPort}`, '--logger', 'zap', '--log-level', 'error'],
    ...args,
  ]);
  await child.waitFor('Go etcd to become healthy', () => isHealthy(clientPort), START_TIMEOUT_MS);
  return { clientPort, peerPort, child, dispose: () => child.end('SIGTERM').then(directory.dispose) };
}
