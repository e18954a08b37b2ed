import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EntryType, type MessageInit, RaftMessage, RaftMessageType as Type } from '@quorate/proto';
import { NUMBER_LIMIT } from './limits.ts';
import { append, payload } from './testing/driver.ts';
import { defectOf } from './validate.ts';

test('each defect of a message is named, even if it is the only one', () => {
  const snapshot = (metadata: object, confState = {}) => ({
    type: Type.MsgSnap,
    snapshot: { metadata: { index: 9, term: 5, confState: { voters: [1n], ...confState }, ...metadata } },
  });
  const proposal = (...entries: object[]) => ({ type: Type.MsgProp, term: 0, entries });
  const cases: Record<string, MessageInit<RaftMessage>[]> = {
    none: [snapshot({}), { snapshot: {} }, { ...proposal(payload()), from: 1n }, append(1, 5, 5)],
    'invalid sender': [{ from: 1n }],
    'missing or unexpected term': [{ term: 0 }, { ...proposal(payload()), term: 5 }],
    'number out of range': [
      { commit: NUMBER_LIMIT },
      proposal({ index: NUMBER_LIMIT }),
      proposal({ term: NUMBER_LIMIT }),
    ],
    'misnumbered entries': [{ ...append(1, 1, 1), index: 2 }],
    'invalid entry term': [append(0, 0, 0), append(1, 3, 2)],
    'invalid proposal': [
      proposal(),
      ...['\x10', '\x10\x09'].map((data) => proposal({ type: EntryType.EntryConfChange, data })),
    ],
    'joint configuration': [snapshot({}, { votersOutgoing: [2n] })],
    'unexpected snapshot': [{ metadata: { index: 1, term: 1 } }, { metadata: { index: 1 }, data: 'x' }].map(
      (given) => ({ snapshot: given }),
    ),
    'invalid snapshot position': [snapshot({ term: 0 }), snapshot({ index: NUMBER_LIMIT })],
    'invalid snapshot members': [snapshot({}, { learners: [0n] })],
  };
  for (const [defect, messages] of Object.entries(cases))
    for (const fields of messages)
      assert.equal(
        defectOf(RaftMessage.from({ type: Type.MsgApp, from: 2n, to: 1n, term: 5, ...fields }), 1n) ?? 'none',
        defect,
      );
});
