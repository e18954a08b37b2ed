/** migrate v2-to-v3: copies the v2 tree to v3 keys in passes, until a comparison finds nothing left to copy. */
import { posix } from 'node:path';
import type { V2Client } from '@quorate/client';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { askSecret } from '../../cli/stdin.ts';
import { type Change, Destination, JOURNAL_PATH } from '../../migrate/destination.ts';
import { type Plan, type PlanOptions, planMigration } from '../../migrate/plan.ts';
import { readSource, type Source } from '../../migrate/source.ts';
import { CommandContext } from '../context.ts';
import { splitCredentials } from '../credentials.ts';
import { openV2Client } from '../v2-client.ts';

const MAX_COPY_PASSES = 5;
/** The timeout is long because a member builds a whole recursive listing before it responds. */
const V2_READ_TIMEOUT_MS = 60_000;

const quote = (path: string): string => JSON.stringify(path);

async function openSource(context: CommandContext): Promise<V2Client> {
  const { flags } = context;
  const tls = context.tls();
  const given = flags.changed('v2-endpoints') ? flags.list('v2-endpoints') : await context.endpoints();
  const own = await splitCredentials(flags.string('v2-user'), '', () => askSecret('v2 password: '));
  // The password of one cluster is not sent to another.
  const credentials = own ?? (flags.changed('v2-endpoints') ? undefined : await context.credentials());
  return openV2Client(given, {
    tls,
    ...credentials,
    headerTimeoutMs: Math.max(V2_READ_TIMEOUT_MS, flags.durationMs('command-timeout')),
  });
}

function verbOf({ source, modRevision }: Change): string {
  if (source === undefined) return 'delete';
  return modRevision === 0 ? 'create' : 'update';
}

function summarize({ changes, equal, problems }: Plan): string {
  const counts = ['create', 'update', 'delete'].map(
    (verb) => `${changes.filter((change) => verbOf(change) === verb).length} to ${verb}`,
  );
  return `${counts.join(', ')}, ${equal} equal, ${problems.length} skipped`;
}

function warnOfOmissions({ keys, emptyDirectories }: Source): void {
  stderr.write(
    'note: v2 does not list names that start with "_"; pass their paths as arguments to copy them\n',
  );
  if (emptyDirectories.size > 0)
    stderr.write(`note: v3 has no directories; empty ones left out: ${emptyDirectories.size}\n`);
  for (const [path, { value }] of keys) {
    if (path.includes('\ufffd') || value.includes('\ufffd')) {
      stderr.write(
        `warning: ${quote(path)} contains U+FFFD, which the v2 API returns in place of invalid UTF-8\n`,
      );
    }
  }
}

export async function migrateV2ToV3(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const { flags, args } = context;
  const [isDryRun, maxTxnOps] = [flags.bool('dry-run'), Number(flags.int('max-txn-ops'))];
  if (maxTxnOps < 2) throw badArgs('--max-txn-ops must be at least 2');
  if (args.includes('')) throw badArgs('a path is empty; use / for the whole tree');
  const roots = (args.length > 0 ? args : ['/']).map((path) => posix.resolve('/', path));
  if (roots.some((root) => `${root}/`.startsWith(JOURNAL_PATH)))
    throw badArgs(`${JOURNAL_PATH} is reserved for the journal`);
  const options: PlanOptions = { roots, overwrite: flags.bool('overwrite'), prune: flags.bool('prune') };
  const destination = new Destination(
    await context.client(),
    flags.string('dest-prefix').replace(/\/$/, ''),
    context.limited,
  );
  const v2 = await openSource(context);
  const step = <T>(what: string, work: Promise<T>): Promise<T> =>
    context.call(
      work,
      ExitCode.Error,
      (message) => `cannot ${what}: ${message.trim()}; fix this and run the command again to resume`,
    );

  let source = await step('read the v2 tree', readSource(v2, roots));
  if (source.missingRoots.length > 0)
    throw new ExitError(ExitCode.Error, `not found in v2: ${source.missingRoots.map(quote).join(', ')}`);
  warnOfOmissions(source);
  let plan = await step('read the v3 keys', planMigration(source, destination, options));
  for (let pass = 1; !isDryRun && plan.changes.length > 0 && pass <= MAX_COPY_PASSES; pass++) {
    stdout.write(`Pass ${pass}: ${summarize(plan)}\n`);
    await step('write the v3 keys', destination.apply(plan.changes, maxTxnOps));
    source = await step('read the v2 tree', readSource(v2, roots));
    plan = await step('read the v3 keys', planMigration(source, destination, options));
  }

  for (const change of plan.changes)
    stdout.write(`${isDryRun ? 'would' : 'still to'} ${verbOf(change)} ${quote(change.path)}\n`);
  for (const { path, reason } of plan.problems) stdout.write(`skipped ${quote(path)}: ${reason}\n`);
  const different = plan.changes.length + plan.problems.length;
  stdout.write(
    isDryRun
      ? `Dry run: ${summarize(plan)}\n`
      : `Final comparison: ${plan.equal} equal, ${different} different\n`,
  );
  if (plan.problems.length > 0)
    throw new ExitError(ExitCode.Error, 'the skipped keys differ between v2 and v3');
  if (isDryRun) return;
  if (different > 0)
    throw new ExitError(
      ExitCode.Error,
      'keys are still changing; stop their writers and run the command again',
    );
  if (flags.bool('finish')) await step('delete the journal', destination.deleteJournal());
}
