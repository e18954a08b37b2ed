// A member that stops has closed its store before it uploads its last writes, and its peer port is open until then.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { freePort } from '@quorate/base/testing';
import { initialCluster, TestMember } from '../harness/member.ts';
import { scratch } from './tools.ts';

const PATHS = ['/self-heal', '/members', '/members/history', '/downgrade/enabled', '/version'];

test('requests from peers do not crash a stopping member that waits for its archive', async (t) => {
  const port = await freePort();
  const stalledArchive = createServer().listen(port, '127.0.0.1');
  t.after(() => stalledArchive.close().closeAllConnections());
  const uploading = once(stalledArchive, 'request');
  const member = await TestMember.create('m', 'ours', scratch(t));
  t.after(() => member.dispose());
  member.start([...initialCluster([member]), `--archive-url=s3://bucket?endpoint=http://127.0.0.1:${port}`], {
    env: { ...process.env, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' },
  });
  await member.healthy();
  await uploading;

  const ended = member.child.end('SIGTERM');
  const refused = new Set<string>();
  while (member.running) {
    for (const path of PATHS) {
      const reply = await fetch(member.peerURL + path)
        .then(async (response) => `${response.status} ${await response.text()}`)
        .catch(() => 'closed');
      if (reply === '503 the member is stopping\n') refused.add(path);
    }
  }
  assert.doesNotMatch(member.log, /unexpected failure/);
  assert.equal(await ended, 'SIGTERM');
  assert.deepEqual(refused, new Set(PATHS.filter((path) => path !== '/members')));
});
