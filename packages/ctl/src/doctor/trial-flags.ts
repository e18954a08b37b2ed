/** Compares the settings of a trial learner (Quorate on trial in a Go etcd cluster) with those of the Go members. */
import { isOnTrial, type MemberFacts, namesOf, softwareOf } from '@quorate/admin';
import { lackingFlags } from '@quorate/server/internal';
import type { GetSettings } from '../http-get.ts';
import { readDebugVars } from './probes.ts';

/**
 * Adds `lackingFlags` to each learner on trial.
 * @param note reports a check that could not be made
 */
export function withLackingFlags(
  members: readonly MemberFacts[],
  settings: GetSettings,
  note: (text: string) => void,
): Promise<MemberFacts[]> {
  const goMembers = members.filter((one) => !isOnTrial(one) && softwareOf(one)?.name !== 'Quorate');
  const compare = async (learner: MemberFacts): Promise<MemberFacts> => {
    const { name, url = '', httpUrl = url } = learner;
    const own = (await readDebugVars(httpUrl, settings)).shared_flags;
    const hidden = goMembers.filter(({ commandLine }) => own === undefined || commandLine === undefined);
    if (hidden.length > 0)
      note(
        `whether ${name} has the flags of ${namesOf(hidden).join(', ')}. Compare them yourself before a switch`,
      );
    note(
      `the settings that Go members take from variables or a config file. Give ${name} the same before a switch`,
    );
    if (!own) return learner;
    const commandLines = goMembers.map(({ commandLine = [] }) => commandLine);
    return { ...learner, lackingFlags: lackingFlags(commandLines, own) };
  };
  return Promise.all(members.map((member) => (isOnTrial(member) ? compare(member) : member)));
}
