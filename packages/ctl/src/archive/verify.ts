/** archive verify: reports the damage in an archive. */

import { verifySpans } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import { stderr } from '../cli/output.ts';
import { terminal } from '../etcdutl/terminal.ts';
import { openArchive, reportingErrors, urlOf } from './open-archive.ts';

export function verifyArchive(invocation: Invocation): Promise<void> {
  return reportingErrors(async () => {
    const archive = await openArchive(urlOf(invocation), invocation.flags);
    const problems = await verifySpans(archive, terminal);
    for (const problem of problems) stderr.write(`${problem}\n`);
    if (problems.length > 0) throw new ExitError(ExitCode.Error, 'the archive failed verification');
  });
}
