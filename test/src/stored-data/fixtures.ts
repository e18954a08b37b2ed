// The files that each release wrote, which test/testdata/README.md describes. `record/main.ts` makes them.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { freePort } from '@quorate/base/testing';
import { initialCluster, TestMember } from '../harness/member.ts';
import { projectRoot } from '../harness/tools.ts';

const FOLDER = join(projectRoot, 'test/testdata/releases');
const SUFFIX = '.tar.br';

export const fixtureOf = (release: string): string => join(FOLDER, release + SUFFIX);

/** Whether a release, such as `0.10`, is `first` or a later one. */
export const isSince = (release: string, first: string): boolean =>
  release.localeCompare(first, 'en', { numeric: true }) >= 0;

export const recordedSince = (first: string): string[] =>
  readdirSync(FOLDER)
    .map((name) => basename(name, SUFFIX))
    .filter((release) => isSince(release, first));

/** Unpacks the named top-level entries of a release's fixture. */
export function unpack(release: string, directory: string, ...names: string[]): void {
  const input = brotliDecompressSync(readFileSync(fixtureOf(release)));
  execFileSync('tar', ['-xf', '-', '-C', directory, ...names], { input });
}

/**
 * A member whose peer URL is a Unix socket beside its data directory. A recorded cluster of several members thus names no port,
 * and its copies can run at the same time.
 */
export class SocketMember extends TestMember {
  static async at(dataDir: string): Promise<SocketMember> {
    return new SocketMember(basename(dataDir), 'ours', await freePort(), 2380, dataDir);
  }

  override get peerURL(): string {
    return `unix://${this.name}:${this.peerPort}`;
  }

  startWith(members: readonly TestMember[], state: 'new' | 'existing', ...flags: string[]): void {
    this.start([`--listen-peer-urls=${this.peerURL}`, ...initialCluster(members, state), ...flags], {
      cwd: dirname(this.dataDir),
    });
  }
}
