import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultApi, V2_ONLY_COMMANDS } from './default-api.ts';
import { etcdctlV2 } from './v2/command-tree.ts';
import { etcdctl } from './v3/command-tree.ts';

test('exactly the commands that v3 lacks run as v2', () => {
  const missing = etcdctlV2.commands?.filter(
    ({ name }) => !etcdctl.commands?.some((v3) => v3.name.startsWith(name)),
  );
  assert.deepEqual(missing?.map(({ name }) => name).sort(), V2_ONLY_COMMANDS.toSorted());
});

test('only the command decides the API, not keys, values or flag values', async () => {
  const cases = {
    2: ['set a b', '--no-sync set get x', '-C h:1 -o json ls', '--cacert f ls', '--version', '-v', 'help mk'],
    3: [
      'get set',
      'put ls rm',
      'member update 1',
      '--user set get k',
      '--endpoints ls get k',
      'lock l ls -v',
      '-w json get ls',
      'help get',
      'snapshot save backup',
    ],
  };
  for (const [api, lines] of Object.entries(cases)) {
    for (const line of lines) assert.equal(await defaultApi(line.split(' ')), api, line);
  }
});
