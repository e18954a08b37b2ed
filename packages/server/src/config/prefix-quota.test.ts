import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Key } from '@quorate/base';
import { readConfigFile } from './config-file.ts';
import { loadCommand } from './load.ts';
import { parsePrefixQuotas } from './prefix-quota.ts';
import { publicArguments, SettingsError } from './settings.ts';

function itemsOf(args: string[], env: Record<string, string> = {}): readonly string[] | undefined {
  const command = loadCommand(args, env);
  return command.kind === 'serve' ? command.config.prefixQuota : undefined;
}

test('a flag, repeated flags, a variable and a list in a file give the same quotas', () => {
  const items = ['/a/=1MiB', '/b/=5keys'];
  assert.deepEqual(itemsOf(['--prefix-quota', '/a/=1MiB, /b/=5keys']), items);
  assert.deepEqual(itemsOf(items.map((item) => `--prefix-quota=${item}`)), items);
  assert.deepEqual(itemsOf([], { ETCD_PREFIX_QUOTA: items.join() }), items);
  const file = readConfigFile('f', 'prefix-quota:\n  - /a/=1MiB\n  - /b/=5keys\n');
  assert.deepEqual(file.list('prefix-quota'), items);
  assert.deepEqual(itemsOf(['--prefix-quota=']), []);
});

test('a prefix can have both limits, and any bytes', () => {
  const quotas = parsePrefixQuotas(['/a/=1.5KiB', 'x=y/=1key', '\\x2fa/=7keys', 'é\\x2c\\xff\\\\=2TiB']);
  assert.deepEqual(
    quotas.map(({ prefix, keys, bytes }) => [latin1Key(prefix), keys, bytes]),
    [
      ['/a/', 7, 1536],
      ['x=y/', 1, Infinity],
      ['\xc3\xa9,\xff\\', Infinity, 2 ** 41],
    ],
  );
});

test('a bad value is refused with the reason', () => {
  const reasons: [string[], RegExp][] = [
    [
      ['/a/=100', '/a/=', '/a/=5MB', '/a/=5Mi', '/a/=-1keys', '/a/=1.5keys', '/a/=1.5B', '/a/=1constructor'],
      /one of the units/,
    ],
    [['/a/=0keys', '/a/=0MiB', '/a/=0.0001KiB'], /greater than zero/],
    [['/a/=99999999TiB'], /too large/],
    [['/a/=1keys,/a/=2keys', '/a/=1MiB,\\x2fa/=1MiB'], /already has a limit/],
    [['/a/b/=1keys,/b=1B,/a/=1MiB'], /"\/a\/" and "\/a\/b\/" overlap/],
    [['/a/', '/a,b/=1MiB', '/a/=1MiB,5keys', '/a/=1B,,/b/=1B'], /expected PREFIX=LIMIT.*\\x2c/],
    [['=1MiB'], /prefix is empty/],
    [['/a/=1MiB /b/=1MiB', '/a/=1MiB;/b/=1MiB', '/a/=1MiB=5keys'], /separate quotas with commas/],
    [['/\ufffd/=1MiB', '/\udc80/=1MiB'], /not valid UTF-8/],
    [['/a/ =1MiB', '/a\n/=1MiB'], /control character or ends in a space/],
    [['/a\\b=1MiB', '/a\\x1=1MiB'], /backslash/],
    [['/a/*=1MiB'], /not a pattern/],
    [['"/a/"=1MiB', "'/a/'=1MiB", '/a/=1B,"/b/=1B'], /starts with a quote/],
  ];
  for (const [values, reason] of reasons) {
    for (const value of values)
      assert.throws(
        () => itemsOf(['--prefix-quota', value]),
        { name: SettingsError.name, message: reason },
        value,
      );
  }
  assert.throws(() => itemsOf(['--prefix-quota=/a=1B', '--prefix-quota=/ab=1B']), /overlap/);
  assert.throws(() => itemsOf([], { ETCD_PREFIX_QUOTA: '/a=1' }), /ETCD_PREFIX_QUOTA.*units/);
  assert.throws(() => readConfigFile('f', 'prefix-quota: [/a=1B, /ab=1B]'), /config file f.*overlap/);
  assert.throws(() => itemsOf(['--prefix-quota-mode=log']), /expected one of enforce, warn/);
});

test('the command line that anybody may read has no prefixes', () => {
  const shown = publicArguments(['--prefix-quota', '/tenant/=1B', '--prefix-quota=/tenant2/=1B']);
  assert.doesNotMatch(shown.join(), /tenant/);
});
