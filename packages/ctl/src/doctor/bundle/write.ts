/** `doctor --bundle`: one ZIP file for a bug report. Whatever a member says passes through allowed.ts, except its profiles. */
import { writeFileSync } from 'node:fs';
import { softwareOf } from '@quorate/admin';
import { QUORATE_VERSION } from '@quorate/base';
// The browser entry point is used because the Node.js one also loads the dependencies of the asynchronous functions.
import { zipSync } from 'fflate/browser';
import { ExitCode, ExitError } from '../../cli/exit.ts';
import { printable, stderr } from '../../cli/output.ts';
import type { CommandContext } from '../../v3/context.ts';
import type { Examination } from '../gather.ts';
import { metricsFilter } from './allowed.ts';
import { allowedExamination, allowedName } from './allowed-facts.ts';
import { asJson, type Content, collectMember } from './collect.ts';

/**
 * ZIP dates start in 1980, and the library supports them until 2099. They are local times, so these bounds leave a day's margin.
 */
const EARLIEST_DATE_MS = Date.UTC(1980, 0, 2);
const LATEST_DATE_MS = Date.UTC(2099, 11, 31);

/** @throws ExitError if the file cannot be written */
export async function writeBundle(
  path: string,
  context: CommandContext,
  examination: Examination,
  report: (examination: Examination, format: 'simple' | 'json') => { readonly text: string },
): Promise<void> {
  if (process.stderr.isTTY) stderr.write('Collecting the bundle.\n');
  const filter = metricsFilter();
  const allowed = allowedExamination(examination, await context.endpoints(), filter);
  const files: Record<string, Content> = {
    'report.txt': report(allowed, 'simple').text,
    'report.json': report(allowed, 'json').text,
    'versions.json': asJson({
      etcdctl: {
        release: QUORATE_VERSION,
        runtime: `node${process.versions.node}`,
        platform: `${process.platform}/${process.arch}`,
      },
      members: allowed.facts.members.map(({ id, name, metrics }) => ({
        id,
        name,
        software: softwareOf({ metrics }),
        runtime: metrics?.label('etcd_server_go_version', 'server_go_version'),
        clusterVersion: metrics?.label('etcd_cluster_version', 'cluster_version'),
      })),
    }),
  };
  const missingByMember = await Promise.all(
    examination.facts.members.map(async (member, at) => {
      const name = allowedName(member);
      const collected = await collectMember(context, member, filter);
      // Member names may be duplicates, and may contain characters that are invalid in a path.
      const folder = `members/${at + 1}-${name.replace(/[^\w-]+/g, '_').slice(0, 64)}`;
      for (const [file, content] of Object.entries(collected.files)) files[`${folder}/${file}`] = content;
      return collected.missing.map((text) => `${printable(name)}: ${text}\n`);
    }),
  );
  const missing = missingByMember.flat();
  files['missing.txt'] = missing.join('');
  const archive = zipSync(
    Object.fromEntries(Object.entries(files).map(([name, content]) => [name, Buffer.from(content)])),
    { mtime: Math.min(Math.max(Date.now(), EARLIEST_DATE_MS), LATEST_DATE_MS) },
  );
  try {
    writeFileSync(path, archive, { mode: 0o600 });
  } catch (error) {
    throw new ExitError(ExitCode.Error, `cannot write the bundle: ${(error as Error).message}`);
  }
  for (const line of missing) stderr.write(`Not in the bundle: ${line}`);
  stderr.write(
    `Wrote ${printable(path)}. It holds the members' names and addresses, but no keys, values or credentials.\n`,
  );
}
