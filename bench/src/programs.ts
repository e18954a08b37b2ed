// Finds or builds the programs that the benchmarks run.
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { find, GO_ETCD, NEWER_GO_ETCD, tool } from '../../test/dist/harness/tools.js';

export const root: string = fileURLToPath(new URL('../..', import.meta.url));

/** `go-etcd` is the newest release; `go-etcd-v2` is one that still has the v2 API. */
export type Contender = 'quorate' | 'go-etcd' | 'go-etcd-v2';

/** The Node.js that runs Quorate. scripts/test/bench.mjs installs that of the release archives. */
export const memberNode: string =
  process.env['BENCH_NODE'] ?? process.env['BENCH_ARCHIVE_NODE'] ?? process.execPath;

export function nodeVersionOf(node: string): string {
  return execFileSync(node, ['--print', 'process.versions.node'], { encoding: 'utf8' }).trim();
}

const built = new Map<string, string>();

/** Builds a Go module of this repository. Returns undefined if Go is not installed. */
export function buildGo(directory: string, name: string, goPackage = '.'): string | undefined {
  if (built.has(name)) return built.get(name);
  const path = tool(name);
  const { error, status } = spawnSync('go', ['build', '-buildvcs=false', '-o', path, goPackage], {
    cwd: join(root, directory),
    stdio: 'inherit',
  });
  if (error !== undefined) return undefined;
  if (status !== 0) throw new Error(`go build failed in ${directory}`);
  built.set(name, path);
  return path;
}

export function programOf(contender: Contender): string {
  if (contender === 'quorate') return process.env['BENCH_QUORATE'] ?? join(root, 'bin', 'etcd');
  if (contender === 'go-etcd-v2') return find(tool('etcd-v2')) ?? GO_ETCD;
  return find(NEWER_GO_ETCD) ?? buildGo('test/peers/go', 'etcd-newest') ?? programOf('go-etcd-v2');
}

export function ctlOf(
  name: 'etcdctl' | 'etcdutl',
  contender: Contender,
  node: string,
): [string, ...string[]] {
  if (contender === 'quorate') return [node, join(programOf(contender), '..', name)];
  const debian = join(GO_ETCD, '..', name);
  if (contender === 'go-etcd-v2') return [debian];
  return [find(tool(name)) ?? buildGo('test/peers/go-suites', name, `go.etcd.io/etcd/${name}/v3`) ?? debian];
}

/** The version of a Go etcd, or undefined if it is not installed. */
export function goVersionOf(contender: Contender): string | undefined {
  const { status, stdout } = spawnSync(programOf(contender), ['--version'], { encoding: 'utf8' });
  return status === 0 ? /etcd Version: (\S+).*Go Version: go/s.exec(stdout)?.[1] : undefined;
}
