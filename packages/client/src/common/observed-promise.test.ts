import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

test('an observed promise works if the global Promise is one that cannot be subclassed, as Bluebird is', async () => {
  const script = `
    globalThis.Promise = class Final extends Promise {
      constructor(executor) {
        if (new.target !== Final) throw new TypeError('the promise constructor cannot be invoked directly');
        super(executor);
      }
    };
    const { observedPromise } = await import(${JSON.stringify(new URL('./observed-promise.js', import.meta.url))});
    console.log(await observedPromise(Promise.resolve('source'), async () => 'subscribed'));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]);
  assert.equal(stdout, 'subscribed\n');
});
