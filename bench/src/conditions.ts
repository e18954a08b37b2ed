// What a measurement depends on: the code, the versions and the machine.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { join } from 'node:path';
import { QUORATE_VERSION } from '@quorate/base';
import { nodeVersionOf, root } from './programs.ts';
import type { SectionResult } from './results.ts';

/** Unlike a commit, it stays the same after a rebase or a change to tests and docs. */
function productHash(): string {
  const sources = readdirSync(join(root, 'packages'), { recursive: true, encoding: 'utf8' })
    .filter((path) => /^(?!simulator\/)[^/]+\/src\/.*(?<!\.test)\.ts$/.test(path))
    .map((path) => join('packages', path));
  const hash = createHash('sha256');
  for (const path of ['package-lock.json', ...sources.sort()]) hash.update(readFileSync(join(root, path)));
  return hash.digest('hex').slice(0, 12);
}

export function conditions(
  goVersion: string | undefined,
  node: string,
): Pick<SectionResult, 'date' | 'commit' | 'code' | 'software' | 'machine'> {
  const git = (...args: string[]): string | undefined =>
    spawnSync('git', [...args, '--', 'packages'], { cwd: root, encoding: 'utf8' }).stdout?.trim();
  const commit = `${git('log', '-1', '--format=%h') || 'unknown'}${git('status', '--short') ? ', modified' : ''}`;
  const isReleased = !/^## Unreleased/m.test(readFileSync(join(root, 'CHANGELOG.md'), 'utf8'));
  const memory = `${Math.round(totalmem() / 2 ** 30)} GiB`;
  return {
    date: new Date().toISOString().slice(0, 10),
    commit,
    code: productHash(),
    software: `Quorate ${QUORATE_VERSION}${isReleased ? '' : '+dev'}${goVersion === undefined ? '' : `, Go etcd ${goVersion}`}`,
    machine: `${availableParallelism()} cores (${cpus()[0]?.model.trim()}), ${memory}, Node.js ${nodeVersionOf(node)}`,
  };
}

/** Ticks of all cores since boot: user, nice, system, idle, I/O wait, interrupts, soft interrupts and steal. */
function cpuTicks(): number[] {
  return readFileSync('/proc/stat', 'utf8').split(/\s+/).slice(1, 9).map(Number);
}

/** @returns a function that gives the percentage of CPU time that a hypervisor has withheld from this machine since this call */
export function measureSteal(readTicks: () => number[] = cpuTicks): () => number {
  const before = readTicks();
  return () => {
    const ticks = readTicks().map((now, kind) => now - (before[kind] ?? 0));
    const total = ticks.reduce((sum, count) => sum + count);
    return total === 0 ? 0 : Math.round((100 * (ticks.at(-1) ?? 0)) / total);
  };
}
