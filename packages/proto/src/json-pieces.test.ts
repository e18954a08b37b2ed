import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { jsonPieces, KeyValue, RangeResponse, ResponseOp, TxnResponse, toJson } from './index.ts';
import { arbitraryMessage } from './testing/arbitrary.ts';
import { allMessageTypes } from './testing/vectors.ts';

test('the pieces of any message are its JSON form, wherever it is cut', async () => {
  for (const type of allMessageTypes().values()) {
    if (type.typeName.startsWith('raftpb.')) continue;
    await fc.assert(
      fc.property(arbitraryMessage(type), fc.nat({ max: 100 }), (message, pieceBytes) => {
        const bytes = type.encode(message);
        assert.equal([...jsonPieces(type, bytes, pieceBytes)].join(''), toJson(type, type.decode(bytes)));
      }),
      { numRuns: 20 },
    );
  }
});

test('no piece is made of much more than was asked for, however deep the long part lies', () => {
  const kvs = Array.from({ length: 1000 }, (_, at) => KeyValue.create({ key: Buffer.from(`key ${at}`) }));
  const responseRange = RangeResponse.create({ kvs, count: 1000 });
  const inner = TxnResponse.create({ responses: [ResponseOp.create({ responseRange })] });
  const outer = TxnResponse.create({
    succeeded: true,
    responses: [ResponseOp.create(), ResponseOp.create({ responseTxn: inner })],
  });
  const pieces = [...jsonPieces(TxnResponse, TxnResponse.encode(outer), 100)];
  assert.equal(pieces.join(''), toJson(TxnResponse, outer));
  assert.ok(Math.max(...pieces.map((piece) => piece.length)) < 400);
});
