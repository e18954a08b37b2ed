// Judges what the optional features have left behind at the end of a run.
import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { command } from '../harness/tools.ts';
import type { RobustCluster } from './cluster.ts';
import { run } from './commands.ts';
import type { Snapshots } from './maintenance.ts';
import type { World } from './world.ts';

/** Every put that a member has acknowledged to its probe has a record there, however often the member was killed. */
export function checkAuditLogs(world: World, cluster: RobustCluster): void {
  const { deployment } = world;
  const { audit } = deployment.features;
  for (const member of audit === 'off' ? [] : cluster.ours) {
    const directory = deployment.pathOf(member, 'audit');
    const text = readdirSync(directory)
      .map((file) => readFileSync(join(directory, file), 'utf8'))
      .join('');
    const records = text.matchAll(/KV\/Put","key":"probe\/\w+","revision":(\d+),"result":"OK"/g);
    const recorded = new Set(Array.from(records, ([, revision]) => Number(revision)));
    for (const { kind, node, outcome, revision } of world.history.operations) {
      if (kind !== 'probe' || node !== member.name || outcome !== 'ok') continue;
      world.count('audit records judged');
      if (recorded.has(revision) !== (audit !== 'admin'))
        world.report(
          'audit',
          `at level ${audit}, ${node} ${audit === 'admin' ? 'has' : 'lacks'} a record of revision ${revision}`,
        );
    }
  }
}

/** Adds each member's newest backup to the snapshots that are judged. @throws Error while there is none */
export function collectBackups({ deployment }: World, cluster: RobustCluster, snapshots: Snapshots): true {
  for (const member of deployment.features.backups ? cluster.ours : []) {
    const directory = deployment.pathOf(member, 'backups');
    const newest = readdirSync(directory)
      .filter((file) => file.endsWith('.db'))
      .sort()
      .at(-1);
    if (newest === undefined) throw new Error(`${member.name} has no backup`);
    copyFileSync(join(directory, newest), snapshots.fileFor(`backup-${member.name}`));
  }
  return true;
}

/** Adds the archive's state at a revision to the snapshots that are judged. @throws Error (rejects) until it has that revision */
export async function collectArchive(
  { deployment }: World,
  revision: number,
  snapshots: Snapshots,
): Promise<true> {
  if (!deployment.features.archive) return true;
  await run(process.execPath, [
    ...[command('etcdutl'), 'archive', 'restore', deployment.archiveUrl],
    ...[`--revision=${revision}`, '--bump-revision=0', `--output=${snapshots.fileFor('archive')}`],
  ]);
  return true;
}
