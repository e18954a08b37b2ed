import { ourArgs } from '../cluster/newer-go.ts';
import { eventually, type TestCluster, type TestMember } from '../harness/cluster.ts';
import { isExhaustive } from '../harness/settings.ts';
import { GO_ETCD, GO_RELEASES, goRelease, NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { utl } from '../snapshot/tools.ts';

export interface GoRelease {
  readonly version: string;
  readonly program: [string, ...string[]];
}

export const needsGo = needs(GO_ETCD, NEWER_GO_ETCD);
export const oldest: GoRelease = { version: '3.4', program: [GO_ETCD, '--enable-v2'] };
export const newest: GoRelease = { version: ourArgs[1] ?? '', program: [NEWER_GO_ETCD] };
export const hasV2 = (version: string): boolean => /^3\.[45]\b/.test(version);

export const intermediate = GO_RELEASES.map(
  (version): GoRelease => ({
    version,
    program: [goRelease(version), ...(hasV2(version) ? ['--enable-v2'] : [])],
  }),
);
export const releases: readonly GoRelease[] = [oldest, newest, ...(isExhaustive ? intermediate : [])];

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
  await member.healthy();
}

export function untilVersion(member: TestMember, version: string): Promise<true> {
  return eventually(`cluster version ${version}`, 30_000, async () => {
    const text = await (await fetch(`${member.clientURL}/version`)).text();
    return text.includes(`"etcdcluster":"${version}.0"`) || undefined;
  });
}
