// What member `a` of the founders `a`, `b` and `c` observes, for tests of `decide`.

import { foundCluster } from '@quorate/storage';
import { type MemberStanding, type Standing, UnusableData } from '../../contracts/healing.ts';
import { decide } from '../decision/decide.ts';
import type { Observation, Peer } from '../decision/observation.ts';

export const url = (name: string): string[] => [`http://${name}:2380`];
export const plan = foundCluster(new Map(['a', 'b', 'c'].map((name) => [name, url(name)])), 'token', 'a');
export const started = plan.members.map((one) => ({ ...one, clientURLs: ['client'] }));
export const named = (...names: string[]) => started.filter(({ name }) => names.includes(name));
export const silent: Standing = { kind: 'silent', reason: 'refused' };
export const empty = (token: string, founds = plan.clusterId): Standing => ({
  kind: 'waiting',
  token,
  founds,
});
export const member = (fields: Partial<MemberStanding> = {}): MemberStanding => ({
  kind: 'member',
  clusterId: plan.clusterId,
  members: started,
  history: undefined,
  hasQuorum: true,
  isPristine: false,
  foundedWith: [],
  acceptsChanges: false,
  ...fields,
});
export const pristine = member({ hasQuorum: false, isPristine: true });
export const damaged = new UnusableData('damaged log', 'the WAL is damaged');

/** What member `a` sees of `b` and `c`, twice in a row. */
export function seeing(
  b: Standing,
  c: Standing,
  rest: Partial<Observation> = {},
  more: Peer[] = [],
): Observation {
  const peers: Peer[] = [
    { role: 'own', urls: url('a'), standing: empty('a') },
    { role: 'founder', urls: url('b'), standing: b },
    { role: 'founder', urls: url('c'), standing: c },
    ...more,
  ];
  const own = {
    mayReplace: true,
    mayFound: true,
    name: 'a',
    token: 'a',
    unusable: undefined,
    history: undefined,
    plan,
  };
  return { ...own, peers, previous: peers, hasListened: true, archive: 'empty', ...rest };
}

export function outcome(seen: Observation): string {
  const decision = decide(seen);
  if (decision.action === 'join') return `join, replacing [${decision.replaces.map(({ id }) => id)}]`;
  return 'reason' in decision ? `${decision.action}: ${decision.reason}` : decision.action;
}

export const REPLACES_A = `join, replacing [${plan.local.id}]`;

export const DEFAULTS = { mayReplace: false };
export const withoutStartOfA = started.map((one) => (one.name === 'a' ? plan.local : one));
