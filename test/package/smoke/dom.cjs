// Uses each part of the package that depends on a global which a DOM environment replaces or lacks. The test's own bytes and signals
// are those of that environment.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { mkdtempSync, readFileSync, rmSync, writeFileSync } = require('node:fs');
const { get } = require('node:https');
const { tmpdir } = require('node:os');
const { join } = require('node:path');

const WEBSOCKET_HEADERS = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': Buffer.alloc(16).toString('base64'),
};

async function values(client) {
  await client.put('text', 'größe');
  assert.equal(await client.get('text'), 'größe');
  await client.json().put('json', { a: 1 });
  assert.equal((await client.json().get('json')).a, 1);
  for (const length of [3, 300_000]) {
    const [key, value] = [new Uint8Array([0, 255]), new Uint8Array(length).fill(200)];
    await client.bytes().put(key, value);
    assert.equal(Buffer.compare(await client.bytes().get(key), value), 0);
  }
}

async function signals(client) {
  const controller = new AbortController();
  const watcher = client.watchKey('watched', { signal: controller.signal });
  await watcher.ready;
  await client.put('watched', '1');
  const seen = [];
  for await (const { value } of watcher) {
    seen.push(value);
    controller.abort();
  }
  assert.equal(seen.join(), '1');
  await assert.rejects(client.get('a', { signal: controller.signal }), { reason: 'canceled' });

  const lock = await client.lock('lock');
  assert.ok(lock.signal instanceof AbortSignal);
  await assert.rejects(client.lock('lock', { timeoutMs: 50 }), { name: 'TimeoutError' });
  await client.lease.revoke(lock.lease);
  await lock.ended;
  assert.equal(lock.signal.reason.name, 'ClaimLostError');
}

async function recipes(client) {
  // The binary value is not valid text, so this also emits a warning.
  const map = await client.liveMap();
  const registration = client.keepRegistered('instance', 'up');
  await registration.ready;
  await registration.update('draining');
  await map.waitFor(() => map.get('instance') === 'draining');
  await registration.stop();

  const queue = client.queue('jobs');
  await queue.push('job', { delayMs: 20 });
  const tasks = [];
  const started = (start) => new Promise((resolve) => tasks.push(start(resolve)));
  assert.equal((await started((handler) => queue.consume(handler))).value, 'job');
  await started((handler) => client.lead('leader', 'me', handler));
  await started((handler) => client.schedule('ticks', '* * * * * *', handler));
  await Promise.all(tasks.map((task) => task.stop()));
}

/** A member with TLS, the v2 API, JWTs, metrics, a WebSocket and a restart. */
async function embedded({ EtcdClient, V2Client }, { startMember }, directory) {
  writeFileSync(join(directory, 'jwt.key'), 'k'.repeat(32));
  const options = {
    dataDir: join(directory, 'data'),
    peerPort: 0,
    enableV2: true,
    flags: {
      'auto-tls': true,
      'listen-client-urls': 'https://127.0.0.1:0',
      'auth-token': `jwt,priv-key=${join(directory, 'jwt.key')},sign-method=HS256`,
      'bcrypt-cost': 4,
    },
  };
  let member = await startMember(options);
  const tls = { ca: readFileSync(join(options.dataDir, 'fixtures', 'client', 'cert.pem')) };
  const asRoot = () => new EtcdClient({ endpoints: member.endpoints, tls, username: 'root', password: 'pw' });
  let client = new EtcdClient({ endpoints: member.endpoints, tls });
  const v2 = new V2Client({ endpoints: member.endpoints, tls });
  try {
    await v2.keys.set('/a b', 'c&d', { ttl: 60 });
    assert.equal((await v2.keys.get('/a b', { quorum: true })).node.value, 'c&d');
    const [response] = await once(
      get(`${member.endpoints[0]}/metrics`, { ...tls, agent: false }),
      'response',
    );
    assert.match((await response.toArray()).join(''), /nodejs_eventloop_lag_seconds/);
    const upgrade = get(`${member.endpoints[0]}/v3/watch`, { ...tls, headers: WEBSOCKET_HEADERS });
    const [, socket] = await once(upgrade, 'upgrade');
    socket.destroy();

    await client.auth.userAdd({ name: 'root', password: 'pw' });
    await client.auth.userGrantRole('root', 'root');
    await client.auth.enable();
    client.close();
    client = asRoot();
    await client.put('kept', '1');
    await client.maintenance.defragment(member.endpoints[0]);
    const pieces = [];
    for await (const { blob } of client.maintenance.snapshot()) pieces.push(blob);
    assert.ok(Buffer.concat(pieces).includes('kept'));

    client.close();
    await member.stop();
    member = await startMember({ ...options, thread: true });
    client = asRoot();
    assert.equal(await client.get('kept'), '1');
  } finally {
    client.close();
    await member.stop();
  }
}

exports.useClient = async (client) => {
  for (const use of [values, signals, recipes]) await use(client);
};

exports.underDom = async (clientModule, serverModule, { startTestCluster, startTestMember }) => {
  const member = await startTestMember();
  try {
    await exports.useClient(member.client);
  } finally {
    await member.stop();
  }

  const cluster = await startTestCluster();
  try {
    await (await cluster.leader()).stop();
    await (await cluster.leader()).client.put('a', '1');
  } finally {
    await cluster.stop();
  }

  const directory = mkdtempSync(join(tmpdir(), 'dom-'));
  try {
    await embedded(clientModule, serverModule, directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
};
