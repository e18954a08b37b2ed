import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';
import { flagTable } from './flag-table.ts';
import type { ServerConfig } from './index.ts';
import { loadCommand } from './load.ts';
import { peerRoutesOf, pinPaths } from './pinned-paths.ts';

function pinned(flags: readonly string[], directory = '/app'): ServerConfig {
  const command = loadCommand(flags, {});
  assert.ok(command.kind === 'serve');
  return pinPaths(command.config, directory);
}

test('the path of every flag is pinned', needsUnix('its paths'), () => {
  const names = flagTable
    .map(({ name }) => name)
    .filter((name) => /-(file|dir|path|log|cert|cacert|key)$/.test(name) && name !== 'config-file');
  const flags = [
    ...names.map((name) => `--${name}=relative/${name}`),
    '--auth-token=jwt,sign-method=RS256,pub-key=relative/public,priv-key=relative/private',
  ];
  const text = JSON.stringify(
    [
      ['--self-heal'],
      ['--join=unix://relative:1'],
      ['--discovery-token=a', '--discovery-endpoints=unix://relative:2'],
    ].map((route) => pinned([...flags, ...route])),
  );
  assert.deepEqual(text.match(/(?<!\/app\/)relative[^"]*/g), null);
  assert.deepEqual(
    names.filter((name) => !text.includes(`"/app/relative/${name}"`)),
    [],
  );
});

test(
  'a socket is bound and dialed at its pinned path if that fits, and advertised as written',
  needsUnix('sockets'),
  () => {
    const url = 'unix://peer:1';
    for (const [directory, path] of [
      ['/app', '/app/peer:1'],
      ['/long'.repeat(21), 'peer:1'],
    ]) {
      const config = pinned([`--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`], directory);
      assert.deepEqual(
        [config.listenPeerUrls[0]?.path, peerRoutesOf(config).get(url), config.initialAdvertisePeerUrls],
        [path, `unix://${path}`, [url]],
      );
    }
  },
);

test('absolute and empty paths stay, and `..` is not resolved after a name', needsUnix('its paths'), () => {
  const walDirs = ['', '/wal', '../wal', 'link/../wal'].map((path) => pinned([`--wal-dir=${path}`]).walDir);
  assert.deepEqual(walDirs, ['', '/wal', '/wal', '/app/link/../wal']);
});
