// Follows the last release's tutorial, client guides and examples, as that release shipped them, with this build installed.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { quote, Shell } from '../docs/shell.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { LAST_RELEASE, missing, projectRoot, released } from '../harness/tools.ts';
import { compile, createApplication } from './application.ts';
import { withoutSlownessWarnings } from './slowness-warnings.ts';

const baseline = released();
const skip = noIsolation || missing(baseline, 'curl', 'dnsmasq');

test(`the commands of ${LAST_RELEASE}'s tutorial print what it shows`, { skip }, async (t) => {
  // The release's own test knows how to type its page, and takes the commands from the tree that it is in.
  const { path: tree, dispose } = temporaryDirectory();
  t.after(dispose);
  for (const path of ['package.json', 'test/dist'])
    cpSync(join(baseline, path), join(tree, path), { recursive: true });
  for (const path of ['docs', 'node_modules']) symlinkSync(join(baseline, path), join(tree, path));
  symlinkSync(join(projectRoot, 'bin'), join(tree, 'bin'));
  const args = ['--test-reporter=tap', '--test-name-pattern=TUTORIAL', 'test/dist/docs/pages.long.test.js'];
  const { stdout, stderr } = await runCommand('env', ['-u', 'NODE_TEST_CONTEXT', process.execPath, ...args], {
    cwd: tree,
    timeoutMs: 300_000,
  });
  assert.match(stdout, /^# pass 1\n# fail 0$/m, stdout + stderr);
});

const GUIDES = ['CLIENT', 'RECIPES', 'EMBEDDING'];

/** The blocks that do not run, by how they begin. */
const LEFT_OUT = {
  '// next.config.mjs':
    'It needs Next.js from the registry. test/package/next.test.mjs builds such a project.',
  'jest.useFakeTimers': 'It configures test runners. test/package/platforms.test.mjs runs them with it.',
  'npx tsc --strict': 'All programs are compiled with these flags at once.',
};

const JOB_HOSTS = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const UNTIL_HEALTHY =
  'until curl -sf http://127.0.0.1:2379/health >/dev/null; do kill -0 $! || break; sleep 0.1; done';
const START_MEMBER = `etcdutl certs --dir . --member m=${JOB_HOSTS} --client app >/dev/null
  etcd --listen-client-urls http://127.0.0.1:2379,${JOB_HOSTS.map((host) => `https://${host}:2379`)} \
    --advertise-client-urls http://127.0.0.1:2379 --cert-file m.crt --key-file m.key --trusted-ca-file ca.crt 2>etcd.log &
  ${UNTIL_HEALTHY}`;

interface Block {
  readonly file: string;
  readonly code: string;
  /** Replaces the command that runs it. */
  readonly command?: string | undefined;
}

function programsOfGuides(): Block[] {
  const blocks = GUIDES.flatMap((guide) =>
    [...readFileSync(join(baseline, 'docs', `${guide}.md`), 'utf8').matchAll(/^```(\w*)\n(.*?)^```/gms)].map(
      ([, language, code = ''], at) => ({ file: `${guide}-${at + 1}.${language}`, code }),
    ),
  );
  const starts = Object.keys(LEFT_OUT);
  for (const start of starts)
    assert.equal(blocks.filter(({ code }) => code.startsWith(start)).length, 1, start);
  const programs = blocks.filter(({ code }) => !starts.some((start) => code.startsWith(start)));
  for (const { file } of programs)
    assert.match(file, /\.[jt]s$/, `${file} is neither a program nor listed in LEFT_OUT`);
  return programs;
}

const untilPrinted = (word: string, log: string): string =>
  `until grep -qs ^${word} ${log}; do kill -0 $! || break; sleep 0.1; done`;

/** A program that runs until a signal gets it once it has done its work. */
function commandFor({ file, code, command }: Block): string {
  if (command !== undefined) return command;
  const node = `node ${file.replace(/\.ts$/, '.js')}`;
  if (code.includes("once('SIGINT'")) {
    // Its member serves a moment before the program has installed its handler.
    const hook =
      "data:text/javascript,process.on('newListener', (name) => name === 'SIGINT' && setImmediate(() => process.kill(process.pid, name)))";
    return node.replace(' ', ` --import ${quote(hook)} `);
  }
  if (!code.includes("once('SIGTERM'")) return node;
  return `(${node} >job.log & ${untilPrinted('wrote', 'job.log')}; kill $!; wait $! && head -1 job.log)`;
}

/** @returns what each program prints */
async function follow(
  t: TestContext,
  build: string,
  programs: readonly Block[],
): Promise<Record<string, string>> {
  const application = createApplication(t, build);
  for (const { file, code } of programs) writeFileSync(join(application, file), code);
  const sources = programs.map(({ file }) => file).filter((file) => file.endsWith('.ts'));
  assert.deepEqual(await compile(application, ['--skipLibCheck', ...sources]), []);
  const shell = new Shell(application, isolated('bash', [], { localAddresses: JOB_HOSTS }));
  const outputs: Record<string, string> = {};
  const record = async (name: string, command: string): Promise<void> => {
    const printed = await shell.run(`${command}; echo "exit $?"`);
    assert.match(printed, /exit 0\n$/, `${name} failed on ${build}:\n${printed}`);
    outputs[name] = withoutSlownessWarnings(printed).replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME');
  };
  const embeds = ({ file }: Block): boolean => file.startsWith('EMBEDDING');
  try {
    await shell.run(
      `exec 2>&1; export PATH=${quote(`${join(build, 'bin')}:${dirname(process.execPath)}`)}:$PATH TMPDIR=$PWD`,
    );
    for (const program of programs.filter(embeds)) await record(program.file, commandFor(program));
    await shell.run(START_MEMBER);
    for (const program of programs) if (!embeds(program)) await record(program.file, commandFor(program));
  } finally {
    await shell.end();
  }
  return outputs;
}

test(`the programs of ${LAST_RELEASE}'s client guides print what they print on that release`, {
  skip,
}, async (t) => {
  const programs = programsOfGuides();
  const expected = await follow(t, baseline, programs);
  t.diagnostic(`${programs.length} programs`);
  assert.deepEqual(await follow(t, projectRoot, programs), expected);
});

/** What these print depends on timing, as does a warning during an election, so each has a command that prints only its outcome. */
const TIMED_EXAMPLES: Record<string, string> = {
  // It exits once all nine squares are stored, which can be before the last one is printed.
  'embedded-cluster.ts':
    "(node embedded-cluster.js >cluster.log 2>&1 || ! cat cluster.log) && grep -oE 'leads|squared' cluster.log | sort -u",
  'embedded-test.ts':
    "env -u NODE_TEST_CONTEXT node --test-reporter=tap embedded-test.js >test.log && grep -E '^# (pass|fail)' test.log",
  'leader-election.ts': "node leader-election.js >leaders.log && grep -o '^. leads' leaders.log | sort",
  'live-config.ts': 'node live-config.js >config.log && tail -1 config.log',
  'service-discovery.ts': 'node service-discovery.js >alive.log && tail -1 alive.log',
  'service.ts': `(node service.js >service.log 2>&1 & ${untilPrinted('ended', 'service.log')}; kill $!; wait $! && grep -x 'a is ready' service.log || ! cat service.log)`,
};

test(`the examples of ${LAST_RELEASE} print what they print on that release`, { skip }, async (t) => {
  const folder = join(baseline, 'examples');
  const programs = readdirSync(folder).map((file) => ({
    file,
    code: readFileSync(join(folder, file), 'utf8'),
    command: TIMED_EXAMPLES[file],
  }));
  const expected = await follow(t, baseline, programs);
  assert.deepEqual(await follow(t, projectRoot, programs), expected);
});
