/** top: who is using the cluster, and what takes up its space. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MEASURES, type Measure, mergeActivity, notesOn, rank, readSpace } from '@quorate/admin';
import { SpaceResponse, toJson } from '@quorate/proto';
import { argumentBytes } from '../../cli/argument-bytes.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { interruption } from '../../cli/interruption.ts';
import { printable, stdout } from '../../cli/output.ts';
import { MAX_TOP_INTERVAL_MS, MIN_TOP_INTERVAL_MS } from '../../limits.ts';
import { failureOf, findTargets, MemberPoll, type Report } from '../../top/members.ts';
import { Screen, SORT_NAMES } from '../../top/screen.ts';
import { activityTables, linesOf, quotaTable, spaceTable, summaryOf } from '../../top/tables.ts';
import { CommandContext } from '../context.ts';
import { v2Credentials } from '../credentials.ts';

interface TopOptions {
  readonly isJson: boolean;
  readonly sortBy: Measure;
  readonly maxRows: number;
  readonly intervalMs: number;
}

function optionsOf({ args, flags }: CommandContext): TopOptions {
  const format = flags.string('write-out');
  const sortBy = MEASURES.find((measure) => SORT_NAMES[measure] === flags.string('sort'));
  const [maxRows, intervalMs] = [flags.int('limit'), flags.durationMs('interval')];
  if (args.length > Number(flags.bool('space')))
    throw badArgs('top takes no arguments, except one prefix with --space');
  if (format !== 'simple' && format !== 'json') throw badArgs('top writes simple or json');
  if (sortBy === undefined) throw badArgs(`--sort must be one of ${Object.values(SORT_NAMES).join(', ')}`);
  if (maxRows < 1) throw badArgs('--limit must be at least 1');
  if (intervalMs < MIN_TOP_INTERVAL_MS || intervalMs > MAX_TOP_INTERVAL_MS)
    throw badArgs('--interval must be between 100ms and 1h');
  return { isJson: format === 'json', sortBy, maxRows, intervalMs };
}

export async function top(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const options = optionsOf(context);
  if (context.flags.bool('space')) return printSpace(context, options);
  const metadata = await v2Credentials(context.flags);
  const client = await context.client();
  const targets = await findTargets(context);
  const quit = new AbortController();
  const signal = AbortSignal.any([quit.signal, interruption()]);
  const polls = targets.map(
    (target) => new MemberPoll(client, target, { ...context.limited, metadata, signal }),
  );
  const refresh = (): Promise<unknown> => Promise.all(polls.map((poll) => poll.refresh()));
  const reports = (): Report[] => polls.map(({ report }) => report);

  if (context.flags.bool('once')) {
    await refresh();
    requireData(reports());
    print(reports(), options);
    if (reports().some(({ state }) => state === 'failed')) throw new ExitError(ExitCode.Error);
    return;
  }
  let screen: Screen | undefined;
  try {
    for (let isFirst = true; ; isFirst = false) {
      const due = sleep(options.intervalMs, undefined, { signal }).catch(() => {});
      await Promise.race([refresh(), due]);
      if (signal.aborted) return;
      // Later failures are shown in the view: the members may be restarting.
      if (isFirst && reports().every(({ state }) => state !== 'waiting')) requireData(reports());
      if (process.stdout.isTTY && !options.isJson) screen ??= new Screen(options.sortBy, () => quit.abort());
      const { activity, notes } = combine(reports());
      if (screen === undefined) print(reports(), options);
      else screen.show(activity, notes);
      await due;
    }
  } finally {
    quit.abort();
    screen?.close();
  }
}

const problemOf = ({ name, error }: Report): string => printable(`${name}: ${error}`);

function requireData(reports: readonly Report[]): void {
  if (reports.every(({ state }) => state !== 'ok'))
    throw new ExitError(ExitCode.Error, reports.map(problemOf).join('\n'));
}

function combine(reports: readonly Report[]) {
  const distinct = reports.filter(({ id }, at) => reports.findIndex((other) => other.id === id) === at);
  const activity = mergeActivity(distinct.flatMap((report) => report.activity ?? []));
  const problems = reports.filter(({ state }) => state !== 'ok').map(problemOf);
  const witness = distinct.flatMap(({ name, witness }) =>
    witness ? printable(`${name}: witness: ${witness}`) : [],
  );
  return { activity, notes: [...problems, ...witness, ...notesOn(activity)] };
}

function print(reports: readonly Report[], { isJson, sortBy, maxRows }: TopOptions): void {
  const { activity, notes } = combine(reports);
  if (isJson) {
    const members = reports.map(({ name, state, error, witness }) => ({ name, state, error, witness }));
    const ranked = (['prefixes', 'users', 'clients', 'methods'] as const).map((table) => [
      table,
      rank(activity[table], sortBy),
    ]);
    stdout.write(`${JSON.stringify({ members, ...activity, ...Object.fromEntries(ranked) })}\n`);
    return;
  }
  const tables = activityTables(activity, sortBy).filter(({ rows }) => rows.length > 0);
  const blocks = [[summaryOf(activity), ...notes], ...tables.map((table) => linesOf(table, maxRows))];
  stdout.write(blocks.map((lines) => `${lines.join('\n')}\n\n`).join(''));
}

/** All members hold the same keys, so the first that can scan them is enough. */
async function printSpace(context: CommandContext, { isJson, maxRows }: TopOptions): Promise<void> {
  const client = await context.client();
  // A scan's duration grows with the store, so by default only the preceding status request has a timeout.
  const settings = context.flags.changed('command-timeout') ? context.limited : {};
  const request = { prefix: argumentBytes(context.args[0] ?? ''), children: context.args.length > 0 };
  const failures: Report[] = [];
  for (const { name, urls } of await findTargets(context)) {
    for (const url of urls) {
      const response = await client.maintenance
        .status(url, context.limited)
        .then(() => client.maintenance.space(url, request, settings))
        .catch((error: unknown) => void failures.push(failureOf(name, error)));
      if (response === undefined) continue;
      const space = readSpace(JSON.parse(toJson(SpaceResponse, response)));
      const lines = linesOf(spaceTable(space), maxRows + 1);
      if (space.quotas.length > 0) lines.push('', ...linesOf(quotaTable(space), space.quotas.length));
      stdout.write(`${isJson ? JSON.stringify(space) : lines.join('\n')}\n`);
      return;
    }
  }
  requireData(failures);
}
