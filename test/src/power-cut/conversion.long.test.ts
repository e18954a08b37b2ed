import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { scratch } from '../archive/tools.ts';
import { Child } from '../harness/child.ts';
import { isolated } from '../harness/isolation.ts';
import { LAST_RELEASE, needs, released } from '../harness/tools.ts';
import { noPowerCuts } from './run.ts';

test(
  `neither a power cut nor a full disk loses data while a store of ${LAST_RELEASE} is converted`,
  noPowerCuts === false ? needs(released('dist')) : { skip: noPowerCuts },
  async (t) => {
    const worker = fileURLToPath(new URL('./conversion-worker.js', import.meta.url));
    const child = new Child(isolated(process.execPath, [worker, scratch(t)]).flat());
    const output = (await child.exited).trim();
    assert.equal(await child.ended, 0, output);
    for (const line of output.split('\n')) t.diagnostic(line);
  },
);
