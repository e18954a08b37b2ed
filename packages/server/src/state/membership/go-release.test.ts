import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GoRelease, recordHeader, rulesOf } from './go-release.ts';

test('a rule holds from its patch release on, and in later minor releases', () => {
  const caps = (release: string) => rulesOf(release).capsNestedPuts;
  assert.deepEqual(['3.3.27', '3.4.45', '3.5.32', '3.6.13', '3.7.0-rc.0'].filter(caps), []);
  assert.ok(['3.5.33', '3.6.14', '3.7.1', '3.8.0-alpha.0'].every(caps));
});

test('the recorded release survives a restart, outranks what peers announce, and cannot come from a user', () => {
  let stored: Uint8Array | undefined;
  const backend = {
    get: () => stored,
    put: (_bucket: unknown, _key: unknown, value: Uint8Array) => {
      stored = value;
    },
    delete: () => {
      stored = undefined;
    },
  };
  const members = () => [{ id: 2n, name: 'go', peerURLs: [], clientURLs: [], isLearner: false }];
  const open = (version?: string) =>
    new GoRelease(backend, { members, version: { major: 3, minor: 7 } }, () =>
      version === undefined ? undefined : { version, isOurs: false },
    );
  assert.equal(open().rules.capsNestedPuts, false);
  assert.equal(open('3.7.5').rules.capsNestedPuts, true);
  open().apply({ ...recordHeader('3.7.5'), authRevision: 1 });
  assert.equal(open().followed, undefined);
  open().apply(recordHeader('3.7.5'));
  assert.equal(open().rules.capsNestedPuts, true);
  assert.equal(open('3.7.0').followed, '3.7.5');
  open().apply(recordHeader(''));
  assert.equal(open().followed, undefined);
});
