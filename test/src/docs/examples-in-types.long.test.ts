import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { compile, createApplication } from '../compatibility/application.ts';
import { projectRoot } from '../harness/tools.ts';

const ENTRY_POINTS =
  'liveMap lock tryLock withLock campaign withLeadership lead schedule leader watchLeader register keepRegistered semaphore queue take consume Mutex Election';
/** An example, and the name that its comment documents. */
const EXAMPLE = /@example\n([\s\S]*?)\*\/\s*(?:export declare class )?(\w+)/g;
const PRELUDE =
  "import { Election, EtcdClient, Mutex, Session } from 'quorate/client';\nconst etcd = new EtcdClient();\n";

test("each recipe's entry point ships an @example that uses it and compiles", async (t) => {
  const types = join(projectRoot, 'dist', 'types');
  const examples = readdirSync(types, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.startsWith('client') && file.endsWith('.d.ts'))
    .flatMap((file) => [...readFileSync(join(types, file), 'utf8').matchAll(EXAMPLE)]);
  for (const name of ENTRY_POINTS.split(' '))
    assert.ok(
      examples.some(([, code, owner]) => owner === name && code?.includes(`${name}(`)),
      name,
    );
  const application = createApplication(t, projectRoot);
  const files = examples.map(([, code = '', name], index) => {
    const file = `${name}-${index}.ts`;
    writeFileSync(join(application, file), PRELUDE + code.replace(/^ *\* ?/gm, ''));
    return file;
  });
  assert.deepEqual(await compile(application, ['--noEmit', '--skipLibCheck', ...files]), []);
});
