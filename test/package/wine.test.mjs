// `.ci/run windows`: the package under Wine, which is not Windows. Needs the npm registry.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { root } from '../../scripts/setup.mjs';
import { app, checkout, install, underWine } from './wine/install.mjs';

const { consoleExamples, patternOf, sectionOf } = await import('../dist/docs/console-blocks.js');

const BIN = 'node_modules/quorate/bin';
const UNTIL_HEALTHY =
  'curl -sf -o /dev/null --retry 90 --retry-delay 1 --retry-all-errors http://127.0.0.1:2379/health';
const withMember = (script) => `win ${BIN}/etcd --log-level error & ${UNTIL_HEALTHY}\n${script}`;

before(install);
console.log(`Not run under Wine:
- npm install and the build. They run on Linux, because Wine 8 lacks the junctions with which npm links workspaces.
- TCP keepalive, and the growth of LMDB's mapping, which the shims replace.
- The batch files that npm writes to node_modules/.bin. Wine's cmd.exe stops at their \`goto\` to a missing label.
- The quick tests that skip on Windows, whose reasons follow below.`);

test('the smoke test passes', () => assert.match(underWine(app, 'win smoke/life-cycle.mjs'), /^restored/m));

test('a cluster, the subcommands of etcd, and batch files', (t) => {
  const printed = underWine(app, 'win --test-reporter=tap C:/checkout/test/package/windows.test.mjs');
  assert.match(printed, /^# pass [1-9]\d*\n# fail 0$/m);
  for (const [, name] of printed.matchAll(/^ok \d+ - (.*)/gm)) t.diagnostic(name);
});

test('a console shows values and log lines as they are', () => {
  const inConsole = (command) =>
    `script -qc 'stty rows 24 cols 500; wine $NODE ${BIN}/${command}' /dev/null | cat`;
  const script = `win ${BIN}/etcdctl put Köln Zürich >put.log
    ${inConsole('etcdctl get Köln')}; ${inConsole('etcdctl Genève')}
    ${inConsole('etcd --name Århus --data-dir unused --listen-peer-urls unix://Málaga:1')}`;
  const shown = stripVTControlCharacters(underWine(app, withMember(script)));
  // Only the log has the name. The last error is also printed apart from the log.
  assert.match(shown, /Köln\s+Zürich.*Genève.*Århus.*Málaga/s);
});

test('a value that is typed in a console is stored as UTF-8', () => {
  // Ctrl-Z ends the input. A raw terminal keeps it until the console reads.
  const script = `{ until [ -e raw ]; do sleep 1; done; printf 'Zürich\\r\\032\\r'; until [ -e ended ]; do sleep 1; done; } |
    script -qc 'stty raw rows 24 cols 80; touch raw; timeout --foreground 60 wine $NODE ${BIN}/etcdctl put city; touch ended' /dev/null >typed.log
    win ${BIN}/etcdctl get city`;
  assert.match(underWine(app, withMember(script)), /^city\nZürich$/m);
});

for (const [section, start] of [
  ['Run it', 'npm start'],
  ['Try a cluster', 'npm run cluster'],
]) {
  test(`after ${start}, the commands of the README print what it shows`, () => {
    const examples = consoleExamples(sectionOf(readFileSync(join(root, 'README.md'), 'utf8'), section));
    assert.ok(examples.length >= 5);
    // On Windows, echo is no program.
    const commands = examples.map(({ command }) =>
      command.replace(/^bin\//, 'win bin/').replace(' echo ', ' cmd /c echo '),
    );
    const script = `${start} >start.log 2>&1 & ${UNTIL_HEALTHY} || cat start.log\n${commands.join('\necho =====\n')}`;
    const printed = underWine(checkout, script).split('=====\n');
    for (const [at, { output }] of examples.entries()) assert.match(printed[at].trim(), patternOf(output));
  });
}

test('the examples run', () => {
  cpSync(join(root, 'examples'), join(app, 'src'), { recursive: true });
  const names = readdirSync(join(app, 'src')).map((file) => file.replace(/\.ts$/, ''));
  const flags = '--module nodenext --target es2022 --types node --outDir out'.split(' ');
  execFileSync(join(root, 'node_modules/.bin/tsc'), [...flags, ...names.map((name) => `src/${name}.ts`)], {
    cwd: app,
  });
  // The service runs until Ctrl-C, which is what Wine makes of SIGINT.
  const service = `wine $NODE out/service.js >service.log 2>&1 &
    until grep -q ^ended service.log; do kill -0 $! || { cat service.log; exit 1; }; sleep 1; done; kill -INT $!; wait $!`;
  const script = names.map((name) => (name === 'service' ? service : `win out/${name}.js`));
  underWine(app, withMember(script.join('\n')));
});

test('npm test passes for the host, storage, the client and embedding', (t) => {
  const folders = 'packages/host packages/storage packages/client packages/testing packages/server/src/embed';
  const printed = underWine(checkout, `npm test -- ${folders} --except=.long.test`);
  assert.match(printed, /^Tests: [1-9]\d* passed/m);
  for (const line of printed.match(/^(Tests:|Skipped) .*/gm)) t.diagnostic(line);
});
