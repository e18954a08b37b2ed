// The commands as single files, without the rest of the archive.
import assert from 'node:assert/strict';
import { cpSync, existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { requireEightByteAtomics, requireNoBranchProtection } from '../../scripts/release/assumptions.mjs';
import { Elf } from '../../scripts/release/elf.mjs';
import { makePortable } from '../../scripts/release/portable.mjs';
import { filesUnder, root } from '../../scripts/setup.mjs';
import { COMMANDS, EXERCISE, extractCommands, newFolder, run, runInRoot, scratch } from './release-tools.mjs';

const { eventually, TestCluster } = await import('../dist/harness/cluster.js');
const { missing, tool } = await import('../dist/harness/tools.js');

const WAIT_TIMEOUT_MS = 120_000;
const OLD_LIBRARIES = tool('glibc-2.28');
const skip = missing(OLD_LIBRARIES);
const copies = await extractCommands('amd64');

/** A root with nothing but Enterprise Linux 8's versions of the C and C++ libraries. */
async function oldSystem() {
  const system = newFolder();
  await run('cp', ['-rL', join(OLD_LIBRARIES, 'x86_64-conda-linux-gnu/sysroot/lib64'), system]);
  for (const name of ['libstdc++.so.6', 'libgcc_s.so.1'])
    cpSync(join(OLD_LIBRARIES, 'lib', name), join(system, 'lib64', name), { dereference: true });
  return system;
}

/** The command under another name, in a folder of its own. */
function renamed(command) {
  const file = join(newFolder(), 'a #name');
  linkSync(join(copies, command), file);
  return file;
}

async function startAlone(t, program, flags) {
  const cluster = new TestCluster(flags);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  member.program = program;
  cluster.startMember(member, 'new', [member]);
  await cluster.healthy();
  return { cluster, member };
}

test('they run on glibc 2.28, with a read-only root and no temporary folder', { skip }, async () => {
  assert.match(await runInRoot(await oldSystem(), copies, EXERCISE), /greeting\nhello\n/);
});

test('the error names what the system lacks', { skip }, async () => {
  const system = await oldSystem();
  await assert.rejects(runInRoot(system, copies, 'umount "$ROOT/proc"; etcd'), { stderr: /needs \/proc/ });
  rmSync(join(system, 'lib64/libstdc++.so.6'));
  await assert.rejects(runInRoot(system, copies, 'etcd'), { stderr: /libstdc\+\+\.so\.6: cannot open/ });
});

test('the build refuses code that needs a newer glibc', () => {
  assert.throws(() => makePortable(readFileSync('/bin/true'), 'x64'), /Enterprise Linux 8 lacks \w+/);
});

test('the build refuses to patch code with other atomics or with branch protection', async () => {
  const compiled = async (size, ...flags) => {
    const cwd = newFolder();
    writeFileSync(
      join(cwd, 'a.c'),
      `int swap(long, void *) __asm__("__atomic_compare_exchange");
      int getpid(void);
      int use(void *object) { return getpid() + swap(8, object) + swap(${size}, object); }`,
    );
    await run('gcc', ['-shared', '-fPIC', ...flags, 'a.c'], { cwd });
    return new Elf(readFileSync(join(cwd, 'a.out')));
  };
  const [plain, wide, guarded] = await Promise.all([
    compiled(8, '-fcf-protection=none'),
    compiled(16, '-fcf-protection=none'),
    compiled(8, '-Wl,-z,ibt'),
  ]);
  requireEightByteAtomics(plain, 'x64');
  requireNoBranchProtection(plain, 'x64');
  assert.throws(() => requireEightByteAtomics(wide, 'x64'), /its calls pass \[8,16\]/);
  assert.throws(() => requireNoBranchProtection(guarded, 'x64'), /landing pads/);
});

test("V8 accepts the code caches, also with the chart's heap limit, and a rejected one is harmless", async () => {
  const script = '{ "$0"/etcd --version; "$0"/etcdctl version; "$0"/etcdutl version; } 2>&1';
  for (const [flag, verdict] of [
    ['', 'accepted'],
    ['--max-old-space-size=256', 'accepted'],
    ['--jitless', 'rejected'],
  ]) {
    const env = { NODE_OPTIONS: `${flag} --require=${root}/test/package/startup-probe.cjs` };
    const printed = await run('sh', ['-ec', script, copies], { env });
    for (const name of COMMANDS)
      assert.match(printed, new RegExp(`${name} ${verdict}\n${name} version`, 'i'));
  }
});

test('a renamed command stays what it is, and takes no argument for a flag of Node.js', async () => {
  assert.match(await run(renamed('etcd'), ['--version']), /^etcd Version/);
  assert.match(await run(renamed('etcdutl'), ['version']), /^etcdutl version/);
  assert.match(await run(renamed('etcdctl'), ['--help']), /etcdctl/);
});

test('a command survives `strip`, which packaging tools run by default', async (t) => {
  const program = join(newFolder(), 'etcd');
  await run('strip', [
    '--remove-section=.comment',
    '--remove-section=.note',
    '-o',
    program,
    join(copies, 'etcd'),
  ]);
  const { member } = await startAlone(t, [program], []);
  await member.put('greeting', 'hello');
  assert.equal(await member.get('greeting'), 'hello');
});

test('the commands work in a working directory that has been deleted', async (t) => {
  const [folder, backups] = [newFolder(), newFolder()];
  const { member } = await startAlone(t, ['env', `--chdir=${folder}`, join(copies, 'etcd')], []);
  rmSync(folder, { recursive: true });
  const inDeleted = (command, ...args) =>
    run('sh', ['-c', 'cd "$0" && rmdir "$0" && exec "$@"', newFolder(), join(copies, command), ...args]);
  const file = join(backups, 'saved.db');
  await inDeleted('etcdctl', `--endpoints=${member.clientURL}`, 'snapshot', 'save', file);
  await inDeleted('etcdutl', 'snapshot', 'restore', file, `--data-dir=${backups}/restored`);
  assert.ok(existsSync(join(backups, 'restored/member/wal')));
  // The data must not end up in some other directory.
  await assert.rejects(inDeleted('etcdutl', 'snapshot', 'restore', file), { stderr: /default\.etcd/ });
});

test('every embedded library loads, and has the exports that the code imports', async () => {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const probe = join(scratch, 'probe.cjs');
  writeFileSync(
    probe,
    String.raw`const { getAsset } = require('node:sea');
    setImmediate(() => {
      const { load } = globalThis[Symbol.for('quorate.singleFile')];
      for (const name of ${JSON.stringify(Object.keys(dependencies).sort().reverse())}) load(name);
      for (const command of ${JSON.stringify(COMMANDS)}) {
        const source = getAsset(command + '.script.js', 'utf8').replace(/\\?\n/g, '');
        for (const [, from] of source.matchAll(/__toESM\(require\("([^":]+)"\)/g)) load(from);
        for (const [, local, from] of source.matchAll(/(import_\w+)=require\("([^":]+)"\)/g))
          for (const [, name] of source.matchAll(new RegExp(local + '\\.(\\w+)', 'g'))) console.log(from, name, load(from)[name] !== undefined);
      }
    });`,
  );
  const printed = await run(join(copies, 'etcd'), ['--version'], {
    env: { NODE_OPTIONS: `--require=${probe}` },
  });
  assert.match(printed, /^yaml \w+ true$/m);
  assert.doesNotMatch(printed, / false$/m);
});

test('the console, the workers and the addons load even after an upgrade has deleted the file', async (t) => {
  const folder = newFolder();
  const [key, backups, archive] = ['key', 'backups', 'archive'].map((name) => join(folder, name));
  mkdirSync(archive);
  await run('age-keygen', ['-o', key]);
  const program = renamed('etcd');
  const { cluster, member } = await startAlone(
    t,
    [program],
    [
      '--snapshot-count=2',
      '--snapshot-catchup-entries=1',
      `--auth-token=jwt,sign-method=HS256,priv-key=${key}`,
      `--backup-dir=${backups}`,
      '--backup-interval=2s',
      `--archive-url=file://${archive}`,
      `--archive-recipient=${(await run('age-keygen', ['-y', key])).trim()}`,
    ],
  );
  rmSync(program);
  const etcdctl = (...args) =>
    run(join(copies, 'etcdctl'), [`--endpoints=${member.clientURL}`, '--command-timeout=1m', ...args]);
  const page = async (path) => (await fetch(`${member.clientURL}${path}`)).text();
  assert.match(await page('/ui/'), /<!doctype html>/i);
  assert.match(await page('/metrics'), /^process_resident_memory_bytes \d/m);
  const main = await page(`/ui/${/main-\w+\.js/.exec(await page('/ui/'))}`);
  assert.match(await page(`/ui/${/codemirror-\w+\.js/.exec(main)}`), /cm-content/);
  assert.match(await page(`/ui/${/decode-\w+\.js/.exec(main)}`), /DeploymentSpec/);
  await etcdctl('put', 'note', '{"apiVersion":"x.test/v1","kind":"Note"}');
  assert.match(await etcdctl('get', '--decode', 'note'), /^kind: Note$/m);
  await etcdctl('put', 'greeting', 'hello');
  await etcdctl('defrag');
  await etcdctl('user', 'add', 'root:secret');
  await etcdctl('user', 'grant-role', 'root', 'root');
  await eventually('a backup', WAIT_TIMEOUT_MS, async () =>
    filesUnder(backups).find((file) => file.endsWith('.db')),
  );
  await eventually('an encrypted upload', WAIT_TIMEOUT_MS, async () =>
    filesUnder(archive).find((file) => readFileSync(file).includes('age-encryption.org')),
  );

  const learner = await cluster.make('ours');
  learner.program = [join(copies, 'etcd')];
  await etcdctl('member', 'add', learner.name, '--learner', `--peer-urls=${learner.peerURL}`);
  const peers = [member, learner].map(({ name, peerURL }) => `${name}=${peerURL}`);
  learner.start([`--initial-cluster=${peers}`, '--initial-cluster-state=existing']);
  assert.equal(
    await eventually('the snapshot on the learner', WAIT_TIMEOUT_MS, () =>
      learner.get('greeting', { serializable: true }),
    ),
    'hello',
  );

  await etcdctl('auth', 'enable');
  assert.equal(await etcdctl('--user=root:secret', 'get', 'greeting'), 'greeting\nhello\n');
  const inodes = readFileSync(`/proc/${member.pid}/maps`, 'utf8').match(/\d+(?= +\/memfd:.*lmdb)/g);
  assert.equal(new Set(inodes).size, 1, 'all threads share one copy of LMDB');
  assert.doesNotMatch(member.log + learner.log, /Warning:|MDB_/);
});

test('a member restarts itself with a larger heap', async (t) => {
  const { cluster, member } = await startAlone(t, [join(copies, 'etcd')], []);
  await member.end('SIGTERM');
  member.program = ['env', 'NODE_OPTIONS=--max-heap-size=64', join(copies, 'etcd')];
  cluster.startMember(member, 'new');
  await cluster.healthy();
  assert.equal(member.log.match(/restarting with a larger heap/g)?.length, 1);
});
