import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { type CommandOptions, etcdctlCommand, shellWord } from '@quorate/admin';
import { needsUnix } from '@quorate/base/testing';
import { applyEnvironment, globalFlags } from '../v3/global-flags.ts';
import { connectionOf } from './advice.ts';
import { argumentBytes } from './argument-bytes.ts';
import { Flags } from './flag-set.ts';

type Variables = Record<string, string>;

function parse(args: readonly string[], env: Variables): Flags {
  const flags = new Flags(globalFlags);
  flags.parse(args);
  applyEnvironment(flags, globalFlags, env);
  return flags;
}

function printed(args: string, env: Variables = {}, options: CommandOptions = {}): string {
  const invocation = { flags: parse(args.split(' '), env), apiIsDefault: !('ETCDCTL_API' in env) };
  return etcdctlCommand(connectionOf(invocation, env), ['alarm', 'list'], options);
}

/** The flags that etcdctl ends up with if the command is pasted into a shell that exports these variables. */
function pasted(command: string, exported: Variables): Flags {
  const script = `etcdctl() { env; printf '\\0%s' "$@"; }; ${command}`;
  const env = { PATH: process.env['PATH'], ...exported };
  const output = execFileSync('bash', ['-c', script], { env, encoding: 'utf8', stdio: 'pipe' });
  const [variables = '', ...args] = output.split('\0');
  const pairs = [...variables.matchAll(/^(ETCDCTL_\w+)=(.*)$/gm)].map((match) => match.slice(1));
  return parse(args, Object.fromEntries(pairs));
}

test(
  'a printed command has the same settings, whether they were flags, exported or set for one command',
  needsUnix('a POSIX shell'),
  () => {
    const settings = { endpoints: 'https://a:1,https://b:2', cacert: "/it's a/ca.crt", user: 'root' };
    for (const fromVariables of [[], ['endpoints'], ['cacert', 'user'], Object.keys(settings)]) {
      const entries = Object.entries(settings);
      const env = Object.fromEntries(
        entries
          .filter(([name]) => fromVariables.includes(name))
          .map(([name, value]) => [`ETCDCTL_${name.toUpperCase()}`, value]),
      );
      const args = entries
        .filter(([name]) => !fromVariables.includes(name))
        .map((pair) => `--${pair.join('=')}`);
      const command = etcdctlCommand(connectionOf({ flags: parse(args, env) }, env), ['alarm', 'list']);
      for (const exported of [env, {}]) {
        const flags = pasted(command, exported);
        assert.deepEqual(
          {
            endpoints: flags.list('endpoints').join(),
            cacert: flags.string('cacert'),
            user: flags.string('user'),
          },
          settings,
          command,
        );
      }
    }
  },
);

test(
  'a command for one member, or with an output format, overrides the variables',
  needsUnix('a POSIX shell'),
  () => {
    const env = { ETCDCTL_ENDPOINTS: '', ETCDCTL_DISCOVERY_SRV: 'example.test', ETCDCTL_WRITE_OUT: 'json' };
    const flags = pasted(printed('', env, { at: ['http://b:2'], flags: { 'write-out': 'table' } }), env);
    assert.deepEqual(
      [flags.list('endpoints'), flags.string('discovery-srv'), flags.string('write-out')],
      [['http://b:2'], '', 'table'],
    );
    assert.equal(
      printed('', { ETCDCTL_API: '3' }),
      'ETCDCTL_API=3 etcdctl --endpoints 127.0.0.1:2379 alarm list',
    );
  },
);

test(
  'a printed command holds no secret, and uses one that the shell exports',
  needsUnix('a POSIX shell'),
  () => {
    const invocations: [string, Variables?][] = [
      ['--user root:s3cret'],
      ['--user root --password s3cret'],
      ['--auth-jwt-token s3cret'],
      ['--endpoints http://me:s3cret@a:1,http://me:s3cret,s3cret@b:2'],
      ['--user root', { ETCDCTL_PASSWORD: 's3cret' }],
      ['', { ETCDCTL_USER: 'root:s3cret' }],
      ['', { ETCDCTL_AUTH_JWT_TOKEN: 's3cret' }],
    ];
    for (const [args, env] of invocations) assert.doesNotMatch(printed(args, env), /s3cret/);
    const user = { ETCDCTL_USER: 'root:s3cret' };
    assert.equal(pasted(printed('', user), user).string('user'), 'root:s3cret');
    assert.equal(pasted(printed('', user), {}).string('user'), 'root');
    const withToken = printed('--auth-jwt-token s3cret');
    assert.equal(pasted(withToken, { ETCDCTL_AUTH_JWT_TOKEN: 'a b' }).string('auth-jwt-token'), 'a b');
    assert.throws(() => pasted(withToken, {}), /ETCDCTL_AUTH_JWT_TOKEN/);
  },
);

test('credentials for TLS endpoints do not go to a plain-text member', needsUnix('a POSIX shell'), () => {
  const env = { ETCDCTL_USER: 'root:s3cret' };
  const userAt = (url: string): string =>
    pasted(printed('--endpoints https://a:1', env, { at: [url] }), env).string('user');
  assert.deepEqual([userAt('http://b:2'), userAt('https://b:2')], ['', 'root:s3cret']);
});

test('a v2 command has the v2 names of the TLS flags, and stays at its endpoints', () => {
  assert.equal(
    printed('--endpoints a:1,http://b:2 --cacert ca.crt --user root', {}, { api: 2 }),
    'ETCDCTL_API=2 etcdctl --no-sync --endpoints https://a:1,http://b:2 --ca-file ca.crt alarm list',
  );
});

test('any text is one word on one line', needsUnix('a POSIX shell'), () => {
  const texts = ['', "it's", '$(id) `id` !! *', '~', '=ls', "a\nb\\'\u202e7", 'é\udcff', '{a,b}'];
  const words = texts.map(shellWord).join(' ');
  assert.doesNotMatch(words, /\p{C}/u);
  assert.deepEqual(
    execFileSync('bash', ['-c', `printf '%s\\0' ${words}`]),
    argumentBytes(texts.map((text) => `${text}\0`).join('')),
  );
});
