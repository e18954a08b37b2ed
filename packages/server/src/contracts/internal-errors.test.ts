import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { InternalErrors } from './internal-errors.ts';

test("the stack of an error from another realm is logged, as for Node.js's errors under Jest", () => {
  const logged: unknown[] = [];
  const log = (_message: string, fields?: unknown): void => void logged.push(fields);
  const thrown: Error = runInNewContext('new RangeError("out of range")');
  new InternalErrors({ debug: log, info: log, warn: log, error: log }).ofRequest('Put', thrown);
  assert.deepEqual(logged, [{ method: 'Put', error: thrown.stack }]);
});
