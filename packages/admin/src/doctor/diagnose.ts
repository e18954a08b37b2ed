// Turns the facts about a cluster into findings.
import { checkAvailability } from './availability.ts';
import { checkBackups } from './backups.ts';
import { checkData } from './data.ts';
import type { ClusterFacts, Finding } from './facts.ts';
import { checkSetup } from './setup.ts';

/** The critical findings come first. A healthy cluster has none. */
export function diagnose(facts: ClusterFacts): Finding[] {
  const findings = [
    ...checkAvailability(facts),
    ...checkData(facts),
    ...checkBackups(facts),
    ...checkSetup(facts),
  ];
  return findings.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}
