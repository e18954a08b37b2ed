/** Opens the archive of the cluster that a command is connected to. */

import type { KeyHistory } from '@quorate/admin';
import { hex64 } from '@quorate/base';
import { makeScratchDirectory } from '@quorate/host';
import { ArchiveHistory, Workspace } from '@quorate/recovery';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { terminal } from '../etcdutl/terminal.ts';
import { openArchive, reportingErrors } from './open-archive.ts';

/**
 * Calls `use` with the history in the archive. Another cluster's spans are used only if --span names one.
 * @param wallMs the only timestamp that `use` may look up in the history
 */
export function withArchiveHistory<Result>(
  flags: Flags,
  live: KeyHistory,
  clusterId: bigint,
  use: (history: ArchiveHistory) => Promise<Result>,
  wallMs?: number,
): Promise<Result> {
  return reportingErrors(async () => {
    // Refuse a gRPC proxy, which reports no cluster ID. If it has a namespace, its keys differ from those in the archive.
    if (clusterId === 0n)
      throw new ExitError(ExitCode.Error, "--archive-url needs a member's endpoint, not a gRPC proxy's");
    const target = wallMs === undefined ? undefined : ({ kind: 'time', wallMs } as const);
    const archive = await openArchive(flags.string('archive-url'), flags, target);
    const spans = archive.spans.filter((span) => flags.changed('span') || span.clusterId === clusterId);
    if (spans.length === 0)
      throw new ExitError(ExitCode.Error, `the archive holds nothing of cluster ${hex64(clusterId)}`);
    const workspace = new Workspace(makeScratchDirectory('etcdctl-archive-', ['.']), terminal);
    return use(
      new ArchiveHistory({ ...archive, spans }, workspace, live, { isSelected: flags.changed('span') }),
    ).finally(() => workspace.remove());
  });
}
