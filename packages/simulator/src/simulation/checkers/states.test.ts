import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Member } from '@quorate/server/internal';
import type { MemoryBackend } from '@quorate/storage';
import { simulate } from '../simulate.ts';

/** The violation that is reported when one member of a busy cluster without faults is tampered with. */
async function complaint(tamper: (member: Member, backend: MemoryBackend) => void): Promise<string> {
  const settings = {
    members: 3,
    durationMs: 5000,
    restMs: 0,
    clients: 4,
    pipeline: 4,
    thinkMeanMs: 50,
    syncMeanMs: 10,
    quotaBytes: 0,
    corruptCheckMs: 0,
    faults: {},
    operations: { put: 1, v2Put: 1 },
  };
  const { violation } = await simulate(1, {
    settings,
    script: (world) =>
      world.scheduler.after(3000, () => tamper(world.nodes[1]!.member!, world.nodes[1]!.backend!)),
  });
  return violation === undefined ? '' : `${violation.checker} ${violation.message}`;
}

test('members that are left alone are equal', async () => {
  assert.equal(await complaint(() => {}), '');
});

test('a v2 tree that differs at a single index is found, wherever that is in a run of entries', async () => {
  for (let ahead = 1; ahead <= 8; ahead++) {
    let index = 0;
    const said = await complaint((member) => {
      index = member.appliedIndex() + ahead;
      const get = member.v2.get.bind(member.v2);
      member.v2.get = (path, recursive, ...rest) =>
        get(path, recursive && member.appliedIndex() !== index, ...rest);
    });
    assert.match(said, new RegExp(`^state-equality at index ${index} `));
  }
});

test('a revision that has vanished from one store is found at the next index', async () => {
  let index = 0;
  const said = await complaint((member, backend) => {
    index = member.appliedIndex() + 1;
    backend.deleteRevision(2, 0, false);
  });
  assert.match(said, new RegExp(`^state-equality at index ${index} `));
});

test('a HashKV that is not that of the stored records is found', async () => {
  const said = await complaint((_member, backend) => {
    backend.hashRevisions = () => Promise.resolve(7);
  });
  assert.match(said, /^state-equality HashKV is 7;/);
});
