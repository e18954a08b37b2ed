// Passwords and transactions in files, as editors save them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { command, READY_MESSAGE, startMember, temporaryDirectory } from '../harness/process.ts';

async function start(t: TestContext, ...args: string[]) {
  const { path, dispose } = temporaryDirectory();
  const member = await startMember({ dataDir: join(path, 'data'), args: ['--bcrypt-cost=4', ...args] });
  t.after(() => member.dispose().then(dispose));
  const run = (line: string, input = '', api = '3') =>
    runCommand(command('etcdctl'), [`--endpoints=${member.clientURL}`, ...line.split(' ')], {
      input,
      env: { ETCDCTL_API: api },
    });
  const succeed: typeof run = async (...args) => {
    const result = await run(...args);
    assert.equal(result.code, 0, `${args[0]}: ${result.stderr}`);
    return result;
  };
  return { path, member, run, succeed };
}

test('txn reads a file without its last newline, and sends nothing of one that ends earlier', async (t) => {
  const { run, succeed } = await start(t);
  const truncated = await run('txn', '\nput a 0\n');
  assert.deepEqual([truncated.code, /EOF: nothing was sent/.test(truncated.stderr)], [3, true]);
  assert.match((await succeed('txn', 'version("a") = "0"\n\nput a 1\n\n')).stdout, /^SUCCESS/);
  for (const end of ['', '\r\n'])
    assert.equal(
      (await succeed('txn', `\ufeffvalue("a") = "2"\r\n\r\n\r\nget a${end}`)).stdout,
      'FAILURE\n\na\n1\n',
    );
});

test('txn sends nothing if the file ends inside a deletion, whose key may have been cut short', async (t) => {
  const { run, succeed } = await start(t);
  await succeed('put /app/keep 1');
  for (const deletion of ['del --prefix /app', 'del /app/keep', ' "del" /a /b']) {
    const { code, stderr } = await run('txn', `version("none") > "0"\n\n\n${deletion}`);
    assert.deepEqual([code, /EOF: nothing was sent/.test(stderr)], [3, true], deletion);
  }
  assert.equal(
    (await succeed('txn', 'version("none") > "0"\n\n\ndel --prefix /app\n')).stdout,
    'FAILURE\n\n1\n',
  );
});

test('txn sends nothing if the file ends inside a quote or a put', async (t) => {
  const { run, succeed } = await start(t);
  const head = 'version("none") > "0"\n\n\n';
  for (const last of ['put a "b c', "put a 'b", 'put a "b\\"', 'put "a b', 'put a "', 'put a 1\nget "a']) {
    const { code, stderr } = await run('txn', head + last);
    assert.deepEqual([code, /ends inside a quote/.test(stderr)], [3, true], last);
  }
  for (const last of ['put a "b\'c"', "put a it's"]) {
    const { code, stderr } = await run('txn', head + last);
    assert.deepEqual([code, /end a write with a newline/.test(stderr)], [3, true], last);
  }
  assert.equal((await succeed('get a')).stdout, '');
  assert.equal((await succeed('txn', `${head}put a it's\n`)).stderr, '');
  assert.equal((await succeed('get a')).stdout, "a\nit's\n");
});

test('a new password is the one that was typed, and its file logs in', async (t) => {
  const { path, run, succeed } = await start(t, '--enable-v2');
  const file = '\ufeffsecret\r\n';
  await succeed('user add root', file, '2');
  await succeed('user add old:\ufeffsecret', '', '2');
  await succeed('user grant --roles root old', '', '2');
  await succeed('auth enable', '', '2');
  await succeed('--username root:secret user list', '', '2');
  for (const user of ['root', 'old']) {
    await succeed(`--username ${user} user list`, file, '2');
    await succeed(`snapshot save --v2-user ${user} ${path}/${user}.db`, file);
  }
  await succeed('--username root:secret auth disable', '', '2');

  assert.match((await succeed('user add a', 'secret \nsecret \n')).stderr, /warning.*trailing spaces/);
  assert.equal((await succeed('user add b --interactive=false', ' correct horse \n')).stderr, '');
  assert.equal((await succeed('user add root', `${file}secret`)).stderr, '');
  await succeed('auth enable');
  await succeed('--user root:secret user list');
  await succeed('--user root user list', file);
  await succeed('--user b user get b', 'correct horse\n');
  assert.match(
    (await run('--user root user list', '\ufeffsecret \n')).stderr,
    /trailing spaces.*authentication failed/s,
  );
});

test('a UTF-16 password does not end at a character that contains the byte of a newline', async (t) => {
  const { member, succeed } = await start(t);
  const password = 'pass\u4e0a\u0a05word';
  const littleEndian = Buffer.from(`\ufeff${password}\r\n`, 'utf16le');
  for (const [user, input] of Object.entries({
    root: littleEndian,
    other: Buffer.from(littleEndian).swap16(),
  })) {
    const args = [`--endpoints=${member.clientURL}`, 'user', 'add', user, '--interactive=false'];
    execFileSync(process.execPath, [command('etcdctl'), ...args], { input });
  }
  await succeed('auth enable');
  for (const user of ['root', 'other']) await succeed(`--user ${user}:${password} user get ${user}`);
});

// Releases up to 0.5 stored the mark as a part of the password.
test('a password that was stored with its byte order mark logs in with the same file', async (t) => {
  const { path, member, succeed } = await start(t);
  await member.call('auth/user/add', { name: 'root', password: '\ufeffsecret' });
  await succeed('user grant-role root root');
  await succeed('auth enable');
  writeFileSync(join(path, 'password'), '\ufeffsecret');
  await member.end('SIGTERM');
  member.start(['--bcrypt-cost=4', `--root-password-file=${path}/password`]);
  await member.child.prints(READY_MESSAGE);
  await succeed('--user root user list', '\ufeffsecret');
  await succeed('--user root:\ufeffsecret user list');
});
