// Reads the cluster's alarms from metrics and status responses. The Alarm RPC would need a quorum.
import { hexId } from '../format.ts';
import { type ClusterFacts, namesOf, type RespondingMember, responding } from './facts.ts';

function alarmsOf({ metrics, statusErrors = [] }: RespondingMember): { type: string; id: string }[] {
  const samples = metrics.samples('etcd_debugging_server_alarms').filter(({ value }) => value > 0);
  const errors = [...statusErrors.join().matchAll(/memberID:(\d+)\s+alarm:(\w+)/g)];
  return [
    ...samples.map(({ labels }) => ({ type: labels['alarm_type'] ?? '', id: labels['server_id'] ?? '' })),
    ...errors.map(([, id = '', type = '']) => ({ type, id: hexId(id) })),
  ];
}

/** The names of the members for which an alarm is raised. Undefined if it is not raised. */
export function alarmed(facts: ClusterFacts, type: 'NOSPACE' | 'CORRUPT'): string[] | undefined {
  const alarms = responding(facts)
    .flatMap(alarmsOf)
    .filter((alarm) => alarm.type === type);
  if (alarms.length === 0) return undefined;
  return namesOf(facts.members.filter((member) => alarms.some(({ id }) => id === member.id)));
}
