// The invariants of `decide`. The files beside this one test its verdicts by topic.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { combinations } from '@quorate/base/testing';
import type { History } from '@quorate/storage';
import { RelocatedData, type Standing, UnusableData } from '../../contracts/healing.ts';
import { historyOf } from '../testing/fixtures.ts';
import {
  empty,
  member,
  named,
  plan,
  pristine,
  seeing,
  silent,
  started,
  url,
  withoutStartOfA,
} from '../testing/observations.ts';
import { decide } from './decide.ts';

test('every combination of data, flags and peers keeps the invariants', () => {
  const recovered: History = { ...historyOf(2), kind: 'recovered', ancestors: [historyOf(1).id!] };
  const standings = (name: string): Standing[] => [
    silent,
    empty(name),
    empty(name, 7n),
    { kind: 'waiting', token: name, founds: undefined },
    { ...pristine, members: plan.members },
    ...combinations({
      hasQuorum: [true, false, undefined],
      members: [started, withoutStartOfA, named('b', 'c')],
      history: [undefined, historyOf(1), historyOf(3), recovered],
    }).map(member),
  ];
  const source = { ...named('a')[0]!, peerURLs: url('old') };
  const troubles = ['damaged log', 'damaged store', 'superseded', 'removed', 'copied', 'reverted'] as const;
  const relocated = new RelocatedData(source, 'a copy');
  const actions = new Set<string>();
  for (const { b, c, mayReplace, unusable, archive } of combinations({
    b: standings('b'),
    c: standings('c'),
    mayReplace: [false, true],
    unusable: [undefined, relocated, ...troubles.map((trouble) => new UnusableData(trouble, trouble))],
    archive: ['empty', 'holds data'],
  })) {
    // Without --self-heal, any other trouble ends the start before a survey.
    if (!mayReplace && unusable !== undefined && unusable !== relocated) continue;
    const history = unusable && historyOf(1);
    const decision = decide(seeing(b, c, { mayReplace, unusable, history, archive, clearHome: 'home' }));
    actions.add(decision.action);
    const peers = [b, c];
    const members = peers.filter((peer) => peer.kind === 'member');
    const holds = (condition: boolean, rule: string): void => {
      if (!condition)
        assert.fail(`${rule}: ${inspect({ b, c, mayReplace, unusable, decision }, { depth: 3 })}`);
    };
    if (decision.action === 'found') {
      holds(
        unusable === undefined && archive === 'empty',
        'only an empty member with an empty archive founds',
      );
      holds(
        peers.every((peer) =>
          peer.kind === 'member' ? peer.isPristine : peer.kind === 'waiting' && !!peer.founds,
        ),
        'every founder has answered, and has no data',
      );
    }
    if (decision.action === 'join' || decision.action === 'take place') {
      holds(
        members.some(({ hasQuorum }) => hasQuorum !== false),
        'only a quorum gives an identity',
      );
      holds(mayReplace || (decision.action === 'take place' && !unusable), 'only --self-heal replaces');
      holds(
        unusable === undefined || members.some((peer) => peer.history?.id !== historyOf(3).id),
        'data is never given up for an unrelated history',
      );
    }
    if (decision.action === 'restart' && unusable === relocated)
      holds(
        members.some((peer) => peer.members.some(({ id }) => id === source.id)),
        'a copy runs only where its cluster lists it',
      );
    if ('reason' in decision) holds(!/undefined|\[object/.test(decision.reason), 'the reason is complete');
  }
  assert.deepEqual([...actions].sort(), ['exit', 'found', 'join', 'restart', 'take place', 'wait']);
});
