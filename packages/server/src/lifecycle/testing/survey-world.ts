// A `SurveyRoute` with real files and a mock cluster, which records the changes that the route asks for.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type ClusterMember, foundCluster } from '@quorate/storage';
import { type MemberStanding, UnusableData } from '../../contracts/healing.ts';
import { hasData } from '../../datadir/data-dir.ts';
import { sharesUrl } from '../../datadir/evidence/authority.ts';
import { STANDING_TIMEOUT_MS } from '../../peer/limits.ts';
import { SurveyRoute } from '../join/survey-route.ts';
import { LISTEN_MS } from '../limits.ts';
import { setAsideDirectories } from '../local-data.ts';
import type { HealNetwork, Reception, RouteParts } from '../parts.ts';
import type { Attempt, Instance } from '../route.ts';
import { historyOf, memberOf, outcomeOf, peerUrlsOf, standingOf, testProcess } from './fixtures.ts';

export const HISTORY = historyOf(1);
export const DAMAGED = new UnusableData('damaged log', 'the WAL is damaged');
export const PLAN = foundCluster(new Map([1, 2, 3].map((id) => [`m${id}`, peerUrlsOf(id)])), 'token', 'm1');
export const added = (isLearner: boolean): ClusterMember =>
  memberOf(7, { name: '', peerURLs: peerUrlsOf(1), clientURLs: [], isLearner });

export function setUp(
  t: TestContext,
  settings: Partial<RouteParts> & { hasSeparateWal?: boolean; whenRemoved?: 'fail' } = {},
) {
  const own = testProcess(t, settings);
  const world = {
    ...own,
    members: [1, 2, 3].map((id) => memberOf(id)),
    memberId: 1n,
    diallers: [] as bigint[],
    changes: [] as string[],
    refusal: undefined as string | undefined,
    reception: undefined as Reception | undefined,
    isConnected: false,
    /** A survey with a shorter timeout gets no response. */
    responseMs: 0,
    isOpen: true,
    witness: undefined as object | undefined,
    ending: new AbortController(),
  };
  const { members, standings, changes, ending } = world;
  const find = (id: bigint) => members.find((one) => one.id === id);
  const network: HealNetwork = {
    seeds: async () => ({ ownUrls: peerUrlsOf(1), others: [2, 3].map(peerUrlsOf), plan: PLAN }),
    async ask(urls, timeoutMs = STANDING_TIMEOUT_MS) {
      world.isConnected = true;
      if (timeoutMs < world.responseMs) return { kind: 'silent', reason: 'no response' };
      return (
        (sharesUrl(urls, own.peerURLs) && !standings.has(1) && world.reception?.standing()) || own.ask(urls)
      );
    },
    async change(via, change) {
      changes.push(`${change.kind} via ${String(via.urls).at(-6)}`);
      if (world.refusal === change.kind) throw new Error('refused');
      if (change.kind === 'addLearner') members.push(added(true));
      else if (change.kind === 'promote') Object.assign(find(change.id)!, { isLearner: false });
      else members.splice(members.indexOf(find(change.id)!), 1);
      return members;
    },
    async listen(reception) {
      world.reception = reception;
      return () => Object.assign(world, { reception: undefined });
    },
    disconnect: () => Object.assign(world, { isConnected: false }),
  };
  const instance = {
    get member() {
      return {
        memberId: world.memberId,
        clusterId: 9n,
        membership: { members: () => members, member: find },
        witnessStatus: () => world.witness,
        isLearner: () => find(world.memberId)?.isLearner,
      };
    },
    wasDialledBy: (id: bigint) => world.diallers.includes(id),
    async changePeerUrls(peerURLs: string[]) {
      changes.push('update');
      if (world.refusal === 'update') throw new Error('refused');
      Object.assign(find(1n)!, { peerURLs });
    },
  } as unknown as Instance;
  const route = new SurveyRoute(
    {
      ...own,
      network,
      mayReplace: true,
      mayFound: true,
      archiveHoldsData: undefined,
      identifyDirectory: () => '5',
      ...settings,
    },
    settings.whenRemoved ?? 'wait',
  );
  const next = (failure?: Error, hasServed = false) =>
    outcomeOf(
      route.next({
        failure,
        hasServed,
        signal: ending.signal,
        fail: (error) => ending.abort(error),
        instance: () => (world.isOpen ? instance : undefined),
      }),
    );
  return Object.assign(world, {
    route,
    instance,
    next,
    async attempt(failure?: Error): Promise<Attempt> {
      const outcome = next(failure);
      await own.pass(LISTEN_MS);
      assert.ok(outcome.value, outcome.error ?? own.state.reason);
      assert.deepEqual([world.reception, world.isConnected], [undefined, false]);
      world.memberId = outcome.value.settings.origin?.identity?.memberId ?? 1n;
      outcome.value.settings.origin?.onOpened?.({ memberId: world.memberId, clusterId: 9n });
      return outcome.value;
    },
    peersRun(fields: Partial<MemberStanding> = {}): void {
      for (const id of [2, 3]) standings.set(id, standingOf(members, { history: HISTORY, ...fields }));
    },
    peersAreEmpty(): void {
      for (const id of [2, 3]) standings.set(id, { kind: 'waiting', token: `${id}`, founds: PLAN.clusterId });
    },
    /** Member 3 runs alone, on a restored backup. */
    thirdIsRestored(): void {
      standings.set(
        3,
        standingOf([memberOf(3)], { history: { ...historyOf(2, HISTORY), kind: 'restored' } }),
      );
    },
    writeData(): void {
      own.writeWal();
      own.setHistory(HISTORY);
    },
    data: () => ({
      isInPlace: hasData(own.disk, own.paths),
      setAside: setAsideDirectories(own.disk, own.paths).length,
    }),
  });
}

export const KEPT = { isInPlace: true, setAside: 0 };
export const SET_ASIDE = { isInPlace: false, setAside: 1 };
