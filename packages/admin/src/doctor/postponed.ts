// Findings about automatic actions that have been waiting for a while.
import { formatDuration } from '../format.ts';
import { checkAgain } from './commands.ts';
import { type ClusterFacts, type Finding, responding } from './facts.ts';

export function* checkPostponed(facts: ClusterFacts): Generator<Finding> {
  const nameOf = (word: string): string => facts.members.find(({ id }) => id === word)?.name ?? word;
  for (const { name, metrics } of responding(facts)) {
    for (const { labels, value } of metrics.samples('quorate_postponed_seconds')) {
      const { action, reason = '' } = labels;
      yield {
        check: 'postponed',
        severity: 'warning',
        members: [name],
        problem: `The ${action} of ${name} has waited for ${formatDuration(value)}: ${reason.replace(/(?<=member )\w+/g, nameOf)}.`,
        advice: 'It goes ahead by itself once that reason is gone.',
        command: checkAgain(facts),
      };
    }
  }
}
