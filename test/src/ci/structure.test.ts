// Controls for the rules of `npm run check`: each must be able to fail.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { projectRoot } from '../harness/tools.ts';

const rule = (file: string) => import(pathToFileURL(join(projectRoot, 'scripts', 'check', file)).href);
const { cyclesOf } = await rule('cycles.mjs');
const { internalsIn, unlistedIn } = await rule('internals.mjs');

test('a cycle is found, and a shared dependency is none', () => {
  const diamond = { a: ['b', 'c'], b: ['d'], c: ['d'] };
  assert.deepEqual(cyclesOf(new Map(Object.entries(diamond))), []);
  assert.deepEqual(cyclesOf(new Map(Object.entries({ ...diamond, d: ['b'] }))), [['b', 'd', 'b']]);
});

test('each kind of dependence on internals is noticed', () => {
  const uses = [
    "loadAddon('koffi')",
    'v8.setFlagsFromString(flag)',
    "from 'node:vm'",
    'socket?._handle',
    "socket['_handle']",
    'Object.assign(socket, { _rejectUnauthorized: false })',
  ];
  for (const code of uses) assert.equal(internalsIn(code).length, 1, code);
  assert.deepEqual(internalsIn("resolve('_etcd._tcp.example', (_error: Error) => {})"), []);
});

test('a C function or V8 flag that the design page lacks is noticed', () => {
  const code = "cCall('int dup(int)'); cFunction('void *malloc(size_t)'); setFlagsFromString('--expose-gc');";
  assert.deepEqual(unlistedIn(code, 'It calls `dup`.'), ['malloc', '--expose-gc']);
});
