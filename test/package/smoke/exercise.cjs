// Uses each part of the package that a runtime or a module loader can break: native addons, worker threads, chunks that
// load on first use, and the libraries that exist only as ES modules.
const assert = require('node:assert/strict');
const { mkdtempSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');

exports.exercise = async ({ EtcdClient, RequestError }, { startMember }, { startTestCluster }) => {
  const directory = mkdtempSync('smoke-');
  writeFileSync(join(directory, 'jwt.key'), 'k'.repeat(32));
  const member = await startMember({
    dataDir: join(directory, 'data'),
    clientPort: 0,
    flags: {
      'auth-token': `jwt,priv-key=${join(directory, 'jwt.key')},sign-method=HS256`,
      'peer-auto-tls': true,
      'listen-peer-urls': 'https://127.0.0.1:2380',
      'initial-advertise-peer-urls': 'https://127.0.0.1:2380',
      'enable-distributed-tracing': true,
    },
  });
  const { endpoints } = member;
  const anonymous = new EtcdClient({ endpoints });
  const root = new EtcdClient({ endpoints, username: 'root', password: 'secret' });
  try {
    for (const path of ['/metrics', '/ui/']) assert.equal((await fetch(endpoints[0] + path)).status, 200);
    await anonymous.auth.userAdd({ name: 'root', password: 'secret' });
    await anonymous.auth.userGrantRole('root', 'root');
    await anonymous.auth.enable();
    await assert.rejects(anonymous.get('a'), RequestError);
    await root.withLock('lock', () => root.put('a', '1'));
    await root.maintenance.defragment(endpoints[0]);
    assert.equal(await root.get('a'), '1');
    const pieces = [];
    for await (const { blob } of root.maintenance.snapshot()) pieces.push(blob);
    assert.ok(Buffer.concat(pieces).includes('lock/'), 'the snapshot has the history');
  } finally {
    anonymous.close();
    root.close();
    await member.stop();
  }

  const cluster = await startTestCluster();
  try {
    assert.ok(cluster.client instanceof EtcdClient);
    const watcher = cluster.client.watchKey('b');
    await watcher.ready;
    await cluster.client.put('b', '2');
    for await (const { value } of watcher) {
      assert.equal(value, '2');
      break;
    }
  } finally {
    await cluster.stop();
  }
};
