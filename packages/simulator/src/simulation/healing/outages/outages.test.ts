import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareEndings, comparePairs, type Ending, judgeOutage } from './judge.ts';
import { drawOutage, drawPairOutage, parseOutage, withoutWitness } from './script.ts';

const WHOLE: Ending = { idle: [], help: [], unreported: [], lost: [], discarded: [], words: '' };

test('the seeds draw one to five members, one to three events, and every variant', () => {
  const drawn = Array.from({ length: 300 }, (_, seed) => parseOutage(drawOutage(seed)));
  const distinct = (values: readonly unknown[]) => [...new Set(values)].sort();
  assert.deepEqual(distinct(drawn.map(({ setup }) => setup.size)), [1, 2, 3, 4, 5]);
  assert.deepEqual(distinct(drawn.map(({ events }) => events.length)), [1, 2, 3]);
  const kinds = drawn.flatMap(({ events }) => events.map(({ verb, variant }) => `${verb} ${variant}`.trim()));
  assert.deepEqual(distinct(kinds), [
    ...['absent briefly', 'absent for-good', 'absent long', 'absent until-restart', 'cut busy', 'cut crash'],
    ...['cut idle', 'readd', 'recover', 'restore', 'restore onto-empty-wal-dir', 'restore without-wal-dir'],
    ...['return', 'wipe'],
  ]);
});

test('a script that names a host outside its cluster is refused', () => {
  assert.throws(() => parseOutage('cluster 0,1; wipe 2'), SyntaxError);
});

test('each bad ending fails its checker', () => {
  const cases: [Partial<Ending>, string[]][] = [
    [{ help: ['recover'], lost: ['key'] }, []],
    [{ idle: [1] }, ['outage-stays']],
    [{ staysUnprotected: true }, ['outage-unprotected']],
    [{ endedLastCopy: [1] }, ['outage-ends-last-copy']],
    [{ unreported: [1] }, ['outage-unreported']],
    [{ discarded: ['key'] }, ['outage-loses-write']],
    [{ discarded: ['key'], help: ['give up newer writes'] }, []],
    [{ help: ['give up newer writes'] }, ['outage-needless-wait']],
    [{ help: ['give up newer writes'], waitsInDoubt: 1 }, []],
  ];
  for (const [ending, expected] of cases) {
    const failed: string[] = [];
    judgeOutage({ ...WHOLE, ...ending }, (checker) => void failed.push(checker));
    assert.deepEqual(failed, expected, JSON.stringify(ending));
  }
});

test('only a build that ends whole sets a standard, in service, keys and help', () => {
  const cases: [own: Partial<Ending>, other: Partial<Ending>, regresses: boolean][] = [
    [{ idle: [0] }, { help: ['recover'] }, true],
    [{ lost: ['key'] }, {}, true],
    [{ help: ['recover'] }, {}, true],
    [{ help: ['recover'] }, { help: ['replace a member'] }, false],
    [{ help: ['recover'] }, { lost: ['key'] }, false],
    [{ idle: [0] }, { idle: [1] }, false],
    [{ help: ['put the files back'] }, { endedLastCopy: [0] }, false],
  ];
  for (const [own, other, regresses] of cases) {
    let hasFailed = false;
    compareEndings({ ...WHOLE, ...own }, { ...WHOLE, ...other }, 'another build', () => {
      hasFailed = true;
    });
    assert.equal(hasFailed, regresses, JSON.stringify([own, other]));
  }
});

test('a drawn pair has a witness, and its counterpart has the other events without one', () => {
  const scripts = Array.from({ length: 50 }, (_, seed) => drawPairOutage(seed));
  assert.ok(scripts.some((script) => script.includes('unreachable')));
  for (const script of scripts) {
    const { setup, events } = parseOutage(script);
    assert.deepEqual([setup.size, setup.hasWitness], [2, true]);
    assert.deepEqual(parseOutage(withoutWitness(script)), {
      setup: { ...setup, hasWitness: false },
      events: events.filter(({ verb }) => verb !== 'unreachable'),
    });
  }
});

test('a pair with a witness may lose only what one member acknowledged alone', () => {
  const cases: [Partial<Ending>, regresses: boolean][] = [
    [{ lost: ['a'], writtenAlone: ['a'], help: ['give up newer writes'] }, false],
    [{ lost: ['a', 'b'], writtenAlone: ['a'] }, true],
    [{ lost: ['a'], writtenAlone: ['a'], help: ['recover'] }, true],
    [{ writtenAlone: [], help: ['give up newer writes'] }, true],
  ];
  for (const [own, regresses] of cases) {
    const failed: string[] = [];
    comparePairs({ ...WHOLE, ...own }, WHOLE, (checker) => void failed.push(checker));
    assert.equal(failed.length > 0, regresses, JSON.stringify(own));
  }
});
