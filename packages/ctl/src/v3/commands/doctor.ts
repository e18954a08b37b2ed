/** doctor: checks a cluster and says what to do next. */

import {
  type ClusterFacts,
  conditionOf,
  describeSoftware,
  describeTrial,
  diagnose,
  isProblem,
  namesOf,
  plural,
  responding,
  softwareOf,
  toleranceOf,
  trialsOf,
} from '@quorate/admin';
import { EndpointError } from '@quorate/client';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { printable, stdout } from '../../cli/output.ts';
import { type Examination, gatherFacts } from '../../doctor/gather.ts';
import { CommandContext } from '../context.ts';

export async function doctor(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const format = context.flags.string('write-out');
  if (context.args.length > 0) throw badArgs('doctor takes no arguments; name the members with --endpoints');
  if (format !== 'simple' && format !== 'json') throw badArgs('doctor writes simple or json');
  const bundle = context.flags.string('bundle');
  if (context.flags.changed('bundle') && bundle === '') throw badArgs('--bundle needs the name of a file');
  const examination = await gatherFacts(context).catch((error: unknown) => {
    throw error instanceof EndpointError ? badArgs(error.message) : error;
  });
  const { text, isHealthy } = report(examination, format);
  stdout.write(text);
  if (bundle !== '')
    await (await import('../../doctor/bundle/write.ts')).writeBundle(bundle, context, examination, report);
  if (!isHealthy) throw new ExitError(ExitCode.Error);
}

function report(
  { facts, unchecked }: Examination,
  format: 'simple' | 'json',
): { text: string; isHealthy: boolean } {
  const findings = diagnose(facts);
  const problems = findings.filter(isProblem);
  const isHealthy = problems.length === 0;
  const trials = trialsOf(facts);
  const { title, detail } = toleranceOf(facts);
  const isReachable = facts.members.some(({ metrics }) => metrics !== undefined);
  const summary = isReachable
    ? `${title}. ${detail}`
    : facts.members.some(({ waiting }) => waiting)
      ? 'No member serves.'
      : facts.members.some((member) => ['unreachable', 'tls-failure'].includes(conditionOf(facts, member)))
        ? 'No member could be examined.'
        : 'No member responds.';

  if (format === 'json') {
    const members = facts.members.map((member) => ({
      id: member.id,
      name: member.name,
      url: member.url,
      responds: member.metrics !== undefined,
      condition: conditionOf(facts, member),
      software: softwareOf(member),
    }));
    const json = {
      healthy: isHealthy,
      summary,
      members,
      findings,
      unchecked,
      ...(trials.length > 0 && { trials }),
    };
    return { text: `${JSON.stringify(json)}\n`, isHealthy };
  }
  const lines: string[] = [];
  for (const { severity, problem, advice, command } of findings)
    lines.push(`${severity.toUpperCase()}: ${problem}`, `  ${advice}`, `  $ ${command}`, '');
  if (!findings.some(({ problem }) => problem.startsWith(summary))) lines.push(summary);
  if (isReachable) lines.push(softwareLine(facts));
  lines.push(
    ...trials.flatMap(describeTrial),
    ...unchecked.map((reason) => `Not checked: ${reason}`),
    `${isHealthy ? 'No problems' : plural(problems.length, 'problem')} found.`,
  );
  return { text: lines.map((line) => `${printable(line)}\n`).join(''), isHealthy };
}

export function softwareLine(facts: ClusterFacts): string {
  const members = responding(facts);
  const kinds = [...new Set(members.map(describeSoftware))].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
  const parts = kinds.map((software) => {
    const names = namesOf(members.filter((member) => describeSoftware(member) === software));
    return `${software} on ${names.sort().join(', ')}`;
  });
  return `Software: ${parts.join('; ')}.`;
}
