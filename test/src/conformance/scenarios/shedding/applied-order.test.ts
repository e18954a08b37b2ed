import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contradiction, type Operation } from './applied-order.ts';

const operation =
  (kind: Operation['kind']) => (value: string | undefined, invoked: number, completed: number) => ({
    kind,
    client: 'c',
    value,
    invoked,
    completed,
  });
const [read, write] = [operation('read'), operation('write')];
const NEVER = Number.POSITIVE_INFINITY;

test('overlapping operations may take effect in any order, and those without a response need not', () => {
  const writes = Array.from({ length: 40 }, (_, at) => write(`v${at}`, at, 100 + at));
  const others = [read(undefined, 50, 200), write('lost', 60, NEVER), read(undefined, 300, NEVER)];
  const history = [
    ...writes,
    ...others,
    read('v0', 201, 202),
    write('late', 61, NEVER),
    read('late', 203, 204),
  ];
  const applied = [...writes.map((_, at) => `v${at}`).reverse(), 'of another key', 'late'];
  assert.deepEqual(contradiction(history, applied), []);
});

const FAULTS: [string, Operation[], number[]][] = [
  ['a stale read', [write('a', 0, 1), write('b', 2, 3), read('a', 4, 5)], [1, 2]],
  ['a key that is missing again', [write('a', 0, 1), read(undefined, 2, 3)], [0, 1]],
  [
    'reads that go backwards',
    [write('a', 0, 1), write('b', 2, NEVER), read('b', 3, 4), read('a', 5, 6)],
    [2, 3],
  ],
  ['a read of a future write', [read('a', 0, 1), write('a', 2, 3)], [0, 1]],
  ['writes applied out of order', [write('b', 0, 1), write('a', 2, 3)], [0, 1]],
  ['a lost write', [write('c', 0, 1)], [0]],
  ['a read of a write that was not applied', [write('c', 0, NEVER), read('c', 1, 2)], [1]],
  ["a read of another key's value", [read('a', 0, 1)], [0]],
];

for (const [fault, history, culprits] of FAULTS) {
  test(`a history with ${fault} is rejected`, () => {
    assert.deepEqual(
      contradiction(history, ['a', 'b']),
      culprits.map((at) => history[at]),
    );
  });
}
