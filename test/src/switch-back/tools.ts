// Moves a test member between Quorate and the installed releases of Go etcd.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ourArgs } from '../cluster/newer-go.ts';
import {
  eventually,
  GO_ETCD,
  hasGoEtcd,
  NEWER_GO_ETCD,
  type TestCluster,
  type TestMember,
} from '../harness/cluster.ts';
import { utl } from '../snapshot/tools.ts';

export interface GoRelease {
  readonly version: string;
  readonly program: [string, ...string[]];
}

export const needsGo = {
  skip: hasGoEtcd && NEWER_GO_ETCD !== undefined ? false : 'needs Go etcd 3.4 and a newer one',
};
export const oldest: GoRelease = { version: '3.4', program: [GO_ETCD, '--enable-v2'] };
export const newest: GoRelease = { version: ourArgs[1] ?? '', program: [NEWER_GO_ETCD ?? ''] };
export const hasV2 = (version: string): boolean => /^3\.[45]\b/.test(version);

/** A directory with VERSION/etcd for further releases. */
const more = process.env['QUORATE_GO_RELEASES'] ?? '';
export const releases: readonly GoRelease[] = [
  oldest,
  newest,
  ...(existsSync(more) ? readdirSync(more) : []).map(
    (version): GoRelease => ({
      version,
      program: [join(more, version, 'etcd'), ...(hasV2(version) ? ['--enable-v2'] : [])],
    }),
  ),
];

export function switchBack({ dataDir }: TestMember, version: string, ...flags: string[]): Promise<string> {
  return utl('switch-back', '--data-dir', dataDir, '--target-version', version, ...flags);
}

/** Starts a member of the kind `ours` with either program, and waits until it serves. */
export async function startAs(
  cluster: TestCluster,
  member: TestMember,
  software: GoRelease | 'quorate',
  flags: readonly string[] = [],
): Promise<void> {
  member.program = software === 'quorate' ? undefined : software.program;
  cluster.startMember(member, 'new', cluster.members, flags);
  const isHealthy = await eventually(`${member.name} to serve`, 60_000, async () => {
    if (!member.running) return 'no';
    const { ok } = await fetch(`${member.clientURL}/health`, { signal: AbortSignal.timeout(5000) });
    return ok ? 'yes' : undefined;
  });
  if (isHealthy === 'no') throw new Error(`${member.name} has exited:\n${member.log.slice(-3000)}`);
}

export function untilVersion(member: TestMember, version: string): Promise<true> {
  return eventually(`cluster version ${version}`, 30_000, async () => {
    const text = await (await fetch(`${member.clientURL}/version`)).text();
    return text.includes(`"etcdcluster":"${version}.0"`) || undefined;
  });
}
