// The invariants of `decide` for members that were added, and for members with data, on every combination of a few inputs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { combinations } from '@quorate/base/testing';
import type { MemberStanding, Standing } from '../../contracts/healing.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { historyOf, memberOf, peerUrlsOf, standingOf } from '../testing/fixtures.ts';
import { decide } from './decide.ts';
import type { Enrolment, Observation, Peer } from './observation.ts';
import type { OpenedData, Verdict } from './stored-data.ts';

const silent: Standing = { kind: 'silent', reason: 'refused', sign: 'refused' };
const others = [memberOf(2), memberOf(3)];
const three = [memberOf(1), ...others];
const unused = memberOf(1, { name: '', clientURLs: [], isLearner: true });

function checker(input: object, result: object) {
  return (condition: boolean, rule: string): void => {
    if (!condition) assert.fail(`${rule}: ${inspect({ input, result }, { depth: 4 })}`);
  };
}

test('a member that may not found a cluster enters only a place that is listed for it, or one that --join adds', () => {
  const lists = [others, three, [unused, ...others]];
  const standings: Standing[] = [
    silent,
    { kind: 'waiting', token: 'other', founds: 9n },
    ...combinations({ members: lists, hasQuorum: [true, false], clusterVersion: ['3.5.0', '2.0.0'] }).map(
      ({ members, ...fields }) => standingOf(members, fields),
    ),
  ];
  const identity = { memberId: 1n, clusterId: 9n };
  const enrolments: Enrolment[] = combinations({
    roster: [
      { problem: 'down', isPermanent: false },
      { clusterId: 8n, members: others },
      ...lists.map((members) => ({ clusterId: 9n, members })),
    ],
    unfinished: [undefined, identity],
    files: ['none', 'store', 'log'],
    dataDir: ['data'],
  });
  const actions = new Set<string>();
  for (const input of combinations({ b: standings, c: standings, enrolment: [undefined, ...enrolments] })) {
    const { b, c, enrolment } = input;
    const peers: Peer[] = [b, c].map((standing, at) => ({
      role: 'founder',
      urls: peerUrlsOf(2 + at),
      standing,
    }));
    peers.push({ role: 'own', urls: peerUrlsOf(1), standing: silent });
    const flags = { mayReplace: false, mayFound: false, name: 'm1', token: 'own', plan: '', enrolment };
    const state = { unusable: undefined, history: undefined, hasListened: true, archive: 'empty' } as const;
    const decision = decide({ ...flags, ...state, peers, previous: peers } satisfies Observation);
    const { action } = decision;
    actions.add(action);
    const holds = checker(input, decision);
    const running = [b, c].filter((one): one is MemberStanding => one.kind === 'member');
    const listed = enrolment && 'members' in enrolment.roster ? enrolment.roster : undefined;
    if (action === 'take place' || action === 'join')
      holds(!running.some(({ clusterVersion }) => clusterVersion === '2.0.0'), 'it can run the version');
    if (action === 'take place') {
      const listing = running.filter(({ members }) => members !== others);
      const hasRun = running.some(({ members }) => members === three);
      holds(listing.length > Number(hasRun), 'a place that has been used needs most other voters');
    }
    if (action === 'join')
      holds(
        listed?.members === others && enrolment?.files === 'none' && decision.replaces.length === 0,
        'only --join adds a learner, for an empty member, and it removes nobody',
      );
    if (action === 'discard')
      holds(
        enrolment?.unfinished !== undefined && listed?.clusterId === 9n && listed.members === others,
        'files are deleted only if their own cluster no longer lists their learner',
      );
    if ('reason' in decision) holds(!/undefined|\[object/.test(decision.reason), 'the reason is complete');
  }
  assert.deepEqual([...actions].sort(), ['discard', 'exit', 'join', 'resume', 'take place', 'wait']);
});

test('data starts without a question unless it is new to its place, and never replaces a cluster that has more', () => {
  const old = historyOf(1);
  const recovered = historyOf(2, old);
  const restored = { ...recovered, kind: 'restored', id: undefined } as const;
  const at = (index: number) => ({ index, term: 2 });
  const positionOf = (historyId: string, index: number, hasStarted: boolean) => {
    return { historyId, predecessor: old.id, last: at(index), lastWrite: at(index), hasStarted };
  };
  const behind = standingOf(three, { history: old, committed: at(10) });
  const ahead = standingOf(three, { history: old, committed: at(11) });
  const siblings = [9, 10].map((index) =>
    standingOf([memberOf(2)], {
      history: historyOf(3, old),
      recovery: positionOf(historyOf(3).id, index, true),
    }),
  );
  const rival = standingOf([memberOf(2)], { history: restored });
  const standings = [silent, behind, ahead, rival, ...siblings];
  const actions = new Set<string>();
  for (const input of combinations({
    b: standings,
    c: standings,
    history: [old, recovered, restored],
    mayReplace: [false, true],
    forces: [false, true],
    forced: [undefined, 'acted'],
    directory: ['original', 'copy', 'unknown'],
    url: [1, 4],
  })) {
    const { b, c, history, forces, forced, directory, url } = input;
    const isRecovered = history === recovered;
    let seen: OpenedData = {
      ...input,
      stage: 'opened',
      name: 'm1',
      peerURLs: peerUrlsOf(url),
      configured: [1, 2, 3].map(peerUrlsOf),
      paths: dataPaths('data', undefined),
      memberId: 1n,
      clusterId: 9n,
      members: history === old ? three : [memberOf(1)],
      record: {
        history: { memberId: 1n, clusterId: 9n, history, originIndex: 0 },
        formerPeers: isRecovered ? [1, 2, 3].flatMap(peerUrlsOf) : undefined,
        forced,
      },
      position: isRecovered ? positionOf(recovered.id, 10, false) : undefined,
      copy: undefined,
      responses: new Map(),
    };
    let verdict: Verdict = decide(seen);
    let questions = 0;
    for (
      ;
      verdict.action === 'ask' || verdict.action === 'resolve' || verdict.action === 'announce';
      questions++
    ) {
      assert.ok(questions < 10, 'the questions end');
      const responses = new Map(seen.responses);
      for (const asked of verdict.action === 'ask' ? verdict.urls : []) {
        const standing = [b, c].find((_, n) => peerUrlsOf(2 + n).includes(asked)) ?? silent;
        responses.set(asked, { standing, times: (responses.get(asked)?.times ?? 0) + 1 });
      }
      const token = verdict.action === 'announce' && { token: 'own' };
      seen = {
        ...seen,
        responses,
        ...token,
        ...(verdict.action === 'resolve' && { isAtListedAddress: false }),
      };
      verdict = decide(seen);
    }
    actions.add(verdict.action);
    const holds = checker(input, verdict);
    const oldMembers = [b, c].filter((one) => one === behind || one === ahead);
    if (history === old && url === 1 && !(forces && forced))
      holds(verdict.action === 'start' && questions === 0, 'an ordinary restart asks nobody');
    if (verdict.action === 'give way')
      holds([b, c].includes(siblings[1]!), 'it gives way only to a survivor that has all its writes');
    if (verdict.action === 'refuse')
      holds(!/undefined|\[object/.test(verdict.error.message), 'the reason is complete');
    if (verdict.action !== 'start') continue;
    if (history !== old) holds(oldMembers.length < 2, 'no new history begins beside a running majority');
    if (isRecovered)
      holds(
        ![b, c].some((one) => one === ahead || siblings.includes(one as MemberStanding)),
        'no recovery begins beside a member that has more, or another recovery',
      );
    if (history === restored && !forces)
      holds(b !== rival && c !== rival, 'restored members are one cluster');
    if (history === old && !forces)
      holds(url === 1 || directory !== 'copy', 'a copy at another URL asks its peers');
    if (history === old && forces && forced)
      holds(b === silent && c === silent, 'a left-in flag removes nobody who runs');
  }
  assert.deepEqual([...actions].sort(), ['give way', 'refuse', 'start']);
});
