// Runs docs/TWO-MEMBERS.md as written, with the steps and examples to which it refers. The bucket is a mock on a third host.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples, type Example, sectionOf } from './console-blocks.ts';
import { Hosts, skip, textOf } from './hosts.ts';
import { quote, Shell } from './shell.ts';

const PAIR = ['m1', 'm2'];
const guide = textOf('TWO-MEMBERS.md');

/** The mock listens on loopback, so a relay puts it on its host's address. */
const BUCKET_SERVER = `
  import { connect, createServer } from 'node:net';
  import { pipeline } from 'node:stream';
  import { MockS3 } from '/run/checkout/test/dist/harness/mock-s3.js';
  const { port } = await MockS3.start();
  createServer((socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {})).listen(9000, '10.0.0.4');`;

const withOwnValues = (command: string): string =>
  command
    .replace('BUCKET', 'bucket')
    .replace('SERVER_URL', 'http://10.0.0.4:9000')
    .replace('YOUR_KEY', 'test')
    .replace('YOUR_SECRET', 'test-secret');

function setupWithoutM3(...steps: number[]): Example[] {
  const sections = textOf('CLUSTER.md').split(/^## /m);
  return steps
    .flatMap((step) => consoleExamples(sections.find((section) => section.startsWith(`${step}. `)) ?? ''))
    .filter(({ host, command }) => host !== 'm3' && !command.includes('root@10.0.0.3'))
    .map(({ host, command, output }) => ({
      host,
      command: command.replace(/( --member |,)(m3=)?(https:\/\/)?10\.0\.0\.3(:\d+)?/g, ''),
      output: output.replace(/^.*, m3, .*\n/m, ''),
    }));
}

test('the commands of docs/TWO-MEMBERS.md print what it shows', { skip }, async (t) => {
  const hosts = new Hosts(PAIR);
  t.after(() => hosts.end());
  await hosts.create();
  let typed = 0;
  const follow = async (heading: string): Promise<void> => {
    for (const example of consoleExamples(sectionOf(guide, heading))) {
      await hosts.type({ ...example, command: withOwnValues(example.command) });
      typed++;
    }
  };

  await hosts.run(['m4'], `(node --input-type=module -e ${quote(BUCKET_SERVER)} >bucket.log 2>&1 &)`);
  for (const example of setupWithoutM3(1, 2, 3, 4)) await hosts.type(example);
  await follow('2. Start the pair');
  for (const example of setupWithoutM3(6, 7)) await hosts.type(example);
  await follow('3. Check it');
  await follow('Restart or upgrade the members');

  // A member with a wrong key is ready, so only the guide's other check keeps the operator from stopping its peer.
  const restart = consoleExamples(sectionOf(guide, 'Restart or upgrade the members'));
  const waits = restart.filter(({ command }) => command.startsWith('until '));
  const [ready, isProtected] = ['m1', 'admin'].map((host) => waits.find((one) => one.host === host));
  assert.ok(ready && isProtected, 'the guide waits for the member and for the pair');
  const editKey = (edit: string): Promise<void> =>
    hosts.run(['m1'], `sed -i ${edit} /etc/default/quorate && systemctl restart quorate`);
  await editKey('s/KEY_ID=test/KEY_ID=wrong/');
  await hosts.type(ready);
  const [, check] = /^until (.*); do /.exec(isProtected.command) ?? [];
  await hosts.run(['admin'], `etcdctl doctor | grep 'm1 reports: the witness cannot be used' && ! ${check}`);
  await editKey('s/KEY_ID=wrong/KEY_ID=test/');
  await hosts.type(isProtected);

  // m2 is ready, so m1 has given the record back, and can take it again.
  await hosts.run(['m2'], 'systemctl crash && rm -r /var/lib/quorate');
  await follow('Replace a member');
  await follow('Remove the witness');
  assert.equal(typed, consoleExamples(guide).length);
});

for (const thread of [false, true]) {
  test(`the pair of docs/EMBEDDING.md goes on alone, with thread: ${thread}`, {
    skip: noIsolation,
  }, async (t) => {
    const page = readFileSync(join(projectRoot, 'docs/EMBEDDING.md'), 'utf8');
    // The program is also valid JavaScript. test/package checks its types.
    const [, code = ''] = /### Two instances.*?```ts\n(.*?)```/s.exec(page) ?? [];
    const program = code.replace('const options = {', `$& thread: ${thread},`);
    assert.notEqual(program, code);
    const directory = temporaryDirectory();
    t.after(directory.dispose);
    mkdirSync(join(directory.path, 'node_modules'));
    symlinkSync(projectRoot, join(directory.path, 'node_modules/quorate'));
    const command = isolated(process.execPath, ['--input-type=module', '-e', program]);
    const { stdout, stderr } = await runCommand(...command, { cwd: directory.path, timeoutMs: 120_000 });
    assert.equal(stdout, '1\n', stderr);
  });
}

test('npm run cluster starts a pair that would survive a failure', { skip: noIsolation }, async (t) => {
  const directory = temporaryDirectory();
  const shell = new Shell(projectRoot, isolated('bash', []));
  t.after(() => shell.end().then(directory.dispose));
  const [command] = /npm run cluster[^`]*/.exec(guide) ?? [];
  await shell.run(`export TMPDIR=${quote(directory.path)}; ${command} >$TMPDIR/cluster.log 2>&1 &`);
  await shell.run(
    `until curl -s http://127.0.0.1:2389/metrics | grep -q '"protected"} 1'; do sleep 0.2; done`,
  );
  assert.equal(await shell.run('bin/etcdctl --endpoints=http://127.0.0.1:2379 member list | wc -l'), '2\n');
});
