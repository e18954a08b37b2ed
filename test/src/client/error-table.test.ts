import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { rowOf } from '@quorate/client/internal';
import { errorTexts, serverSources } from './server-errors.ts';

/** These have no fixed text. */
const WITHOUT_TEXT = [
  // The message of a failed disk operation, as UNKNOWN.
  'server/src/api/v3/mvcc-errors.ts: …',
  // Other errors of the table, from the leader and as the reason of a cancellation.
  'server/src/peer/requests/leader-requests.ts: …',
  'server/src/api/v3/watch/watch-access.ts: rpc error: code = … desc = …',
  // An invalid argument, and an unknown service or method.
  'proxy/src/grpc/status.ts: grpcproxy: …',
  'wire/src/server/server-connection.ts: …',
];

test("the client's table classifies every error that a member or proxy can send", () => {
  const named = Object.values(errors).map(({ message }) => ({ file: 'base/src/errors.ts', text: message }));
  const missing = [...named, ...errorTexts(serverSources())]
    .filter(({ text }) => rowOf(text) === undefined)
    .map(({ file, text }) => `${file}: ${text}`);
  const unexplained = missing.filter((each) => !WITHOUT_TEXT.includes(each));
  assert.equal(
    unexplained.length,
    0,
    `add to packages/client/src/connection/error-table.ts:\n${unexplained.join('\n')}`,
  );
  assert.deepEqual(new Set(missing), new Set(WITHOUT_TEXT));
});

test('each way to make a new error is noticed', () => {
  for (const source of [
    "new EtcdError(code, 'new')",
    "const TEXT = 'new'; call.fail(GrpcCode.Aborted, TEXT)",
    "stream.end(14, 'new')",
    "reject({ code: GrpcCode.Internal, message: 'new' })",
    "class Full extends EtcdError { constructor(text) { super(GrpcCode.Aborted, text); } } new Full('new')",
    "function text() { return 'new'; } new GrpcError(2, text())",
    "this.refuse('new')",
    "this.cancel(id, 'new')",
    "send({ canceled: true, cancelReason: 'new' })",
  ]) {
    const file = 'server/src/api/v3/watch/new.ts';
    assert.deepEqual(errorTexts(new Map([[file, source]])), [{ file, text: 'new' }], source);
  }
});
