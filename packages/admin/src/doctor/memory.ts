// Findings about the memory that clients consume in a Quorate member.
import { formatCount, formatSize } from '../format.ts';
import { checkAgain, topAt } from './commands.ts';
import { type ClusterFacts, type Finding, responding } from './facts.ts';

const LEASES_WARNING_SHARE = 0.5;
/** The share of the heap limit that causes a warning. It is higher than that for leases, because heap usage includes garbage. */
const HEAP_WARNING_SHARE = 0.85;

export function* checkMemory(facts: ClusterFacts): Generator<Finding> {
  for (const member of responding(facts)) {
    const { name, metrics, earlierMetrics = metrics } = member;
    const common = { members: [name], command: topAt(facts, member, '--once') ?? checkAgain(facts) };
    const [leases, maxLeases] = [metrics.sum('quorate_leases'), metrics.sum('quorate_leases_limit')];
    if (maxLeases > 0 && leases >= LEASES_WARNING_SHARE * maxLeases) {
      yield {
        ...common,
        check: 'leases',
        severity: leases >= maxLeases ? 'critical' : 'warning',
        problem: `${name} has ${formatCount(leases)} leases, and refuses new ones at ${formatCount(maxLeases)}.`,
        advice:
          'Find the client that grants them. Shorten its TTLs, let its keys share leases, or add memory.',
      };
    }
    const usedBytes = Math.min(...[metrics, earlierMetrics].map((one) => one.sum('quorate_heap_used_bytes')));
    const limitBytes = metrics.sum('quorate_heap_limit_bytes');
    if (limitBytes > 0 && usedBytes >= HEAP_WARNING_SHARE * limitBytes) {
      yield {
        ...common,
        check: 'heap',
        severity: 'warning',
        problem: `${name} uses ${formatSize(usedBytes)} of heap, and refuses new watches, locks and users at ${formatSize(limitBytes)}.`,
        advice: 'Look for a client that leaks watches, or raise --max-old-space-size in NODE_OPTIONS.',
      };
    }
  }
}
