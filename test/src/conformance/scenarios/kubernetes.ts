// Kubernetes on Quorate: the storage features that kube-apiserver relies on, used through its API.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { command, projectRoot } from '../../harness/process.ts';
import {
  API_URL,
  KUBERNETES_PROGRAMS,
  type Resource,
  request,
  startControlPlane,
  startStore,
} from './control-plane.ts';
import { check, retry, run, type Scenario, stop, whenOk } from './scenario.ts';

const CONFIG_MAPS = '/api/v1/namespaces/test/configmaps';
/** Secrets and events bypass the API server's cache here, so the member serves their lists and watches. */
const SECRETS = '/api/v1/namespaces/test/secrets';
const EVENTS = '/api/v1/namespaces/test/events';
const API_SERVER_FLAGS = [
  '--watch-cache-sizes=secrets#0',
  '--event-ttl=3s',
  '--etcd-compaction-interval=10s',
];
const NAMES = Array.from({ length: 100 }, (_, at) => `object-${100 + at}`);

const create = (path: string, name: string, fields: object = {}): Promise<Resource> =>
  request('POST', path, { metadata: { name }, ...fields });
const namesOf = ({ items = [] }: Resource): string[] => items.map(({ metadata }) => metadata.name);

/** Asserts which events follow the version of `after`. */
async function assertEvents(path: string, after: Resource, expected: readonly string[]): Promise<void> {
  const query = `watch=true&timeoutSeconds=120&resourceVersion=${after.metadata.resourceVersion}`;
  const { body } = await fetch(`${API_URL}${path}?${query}`);
  assert.ok(body);
  const seen: string[] = [];
  for await (const line of createInterface({ input: Readable.fromWeb(body) })) {
    const { type, object }: { type: string; object: Resource } = JSON.parse(line);
    if (seen.push(`${type} ${object.metadata.name}`) === expected.length) break;
  }
  assert.deepEqual(seen, expected);
}

async function checkLifeCycle(path: string, fields: object = {}): Promise<void> {
  const before = await retry(() => request('GET', path));
  const created = await create(path, 'one', fields);
  const update = (writer: string): Promise<Resource> =>
    request('PUT', `${path}/one`, { ...created, metadata: { ...created.metadata, labels: { writer } } });
  await update('first');
  await assert.rejects(update('second'), /status 409/);
  await request('DELETE', `${path}/one`);
  await assertEvents(path, before, ['ADDED one', 'MODIFIED one', 'DELETED one']);
}

async function checkCustomResource(): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object' } };
  await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', 'notes.quorate.test', {
    spec: {
      group: 'quorate.test',
      scope: 'Cluster',
      names: { kind: 'Note', plural: 'notes' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  await checkLifeCycle('/apis/quorate.test/v1/notes', { apiVersion: 'quorate.test/v1', kind: 'Note' });
}

/** Runs the command of docs/RESTORE.md, with the time just before the deletion. */
async function checkNamespaceUndo(archiveUrl: string): Promise<void> {
  const [shop, neighbour] = ['/api/v1/namespaces/shop', '/api/v1/namespaces/shop2'];
  const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
  const contents = [`${shop}/configmaps`, `${shop}/secrets`];
  const objects = [await create('/api/v1/namespaces', 'shop')];
  for (const path of contents) objects.push(await create(path, 'kept'));
  const lease = await create(leases, 'scheduler', { spec: { holderIdentity: 'old' } });
  const time = new Date().toISOString();

  // There is no controller manager, so this takes the steps of its namespace controller.
  const terminating = await request('DELETE', shop);
  const renewed = await request('PUT', `${leases}/scheduler`, { ...lease, spec: { holderIdentity: 'new' } });
  for (const path of contents) await request('DELETE', path);
  await request('PUT', `${shop}/finalize`, { ...terminating, spec: { finalizers: [] } });
  await assert.rejects(request('GET', shop), /status 404/);
  await create('/api/v1/namespaces', 'shop2');

  const page = readFileSync(join(projectRoot, 'docs/RESTORE.md'), 'utf8');
  const documented = /^etcdctl (undo \/registry\/ .*)$/m.exec(page)?.[1]?.replace('10m ago', time);
  const env = {
    archive: archiveUrl,
    ETCDCTL_ENDPOINTS: 'https://127.0.0.1:2379',
    ETCDCTL_CACERT: 'pki/etcd/ca.crt',
    ETCDCTL_CERT: 'pki/etcd/healthcheck-client.crt',
    ETCDCTL_KEY: 'pki/etcd/healthcheck-client.key',
  };
  // undo refuses until the archive has reached the time.
  const script = `"$0" "$1" ${documented} --yes`;
  const printed = await retry(() =>
    run('bash', ['-c', script, process.execPath, command('etcdctl')], { env }),
  );
  assert.match(printed, /3 to create, 0 to update, 0 to delete/);

  const restored = await Promise.all(
    [shop, ...contents.map((path) => `${path}/kept`)].map((path) => request('GET', path)),
  );
  const uids = (list: readonly Resource[]): string[] => list.map(({ metadata }) => metadata.uid);
  assert.deepEqual(uids(restored), uids(objects));
  await retry(() => create(`${shop}/configmaps`, 'accepted-again'));
  await retry(async () =>
    assert.ok(namesOf(await request('GET', `${shop}/configmaps?resourceVersion=0`)).includes('kept')),
  );
  assert.deepEqual(await request('GET', `${leases}/scheduler`), renewed);
  await request('GET', neighbour);
}

export const kubernetes: Scenario = {
  title: 'Kubernetes',
  programs: KUBERNETES_PROGRAMS,
  async run() {
    check("the API server becomes ready on a member with kubeadm's flags, certificates and probes");
    const archiveUrl = `file://${resolve('archive')}`;
    const storeFlags = [`--archive-url=${archiveUrl}`];
    const { member } = await startControlPlane(API_SERVER_FLAGS, storeFlags);
    const namespace = await create('/api/v1/namespaces', 'test');

    check('a watch sees create, update and delete, and a stale update conflicts');
    for (const path of [CONFIG_MAPS, SECRETS]) await checkLifeCycle(path);

    check('custom resources behave the same');
    await checkCustomResource();

    check('the pages of a list show one revision');
    await Promise.all(NAMES.map((name) => create(SECRETS, name)));
    const first = await request('GET', `${SECRETS}?limit=60`);
    await create(SECRETS, 'too-late');
    const second = await request('GET', `${SECRETS}?limit=60&continue=${first.metadata.continue}`);
    assert.deepEqual([...namesOf(first), ...namesOf(second)], NAMES);

    check('an object of 1 MB is stored');
    const data = { text: 'q'.repeat(1_000_000) };
    await create(CONFIG_MAPS, 'large', { data });
    assert.deepEqual((await request('GET', `${CONFIG_MAPS}/large`)).data, data);

    check('an event expires with its lease');
    const event = await create(EVENTS, 'brief', { involvedObject: { namespace: 'test' } });
    await assertEvents(EVENTS, event, ['DELETED brief']);

    check('progress notifications let the watch cache serve consistent lists');
    await retry(async () => {
      assert.deepEqual(namesOf(await request('GET', CONFIG_MAPS)), ['large']);
      const served =
        /^apiserver_watch_cache_consistent_read_total\{fallback="false".*"configmaps",success="true"/m;
      assert.ok(served.test(await whenOk(`${API_URL}/metrics`)), 'the cache served no list');
    });

    check('SIGKILL of the member loses no acknowledged write, and the watch cache recovers');
    const beforeCrash = await request('GET', CONFIG_MAPS);
    const writes = NAMES.map((name) => create(SECRETS, `crash-${name}`));
    await Promise.any(writes);
    await stop(member, 'SIGKILL');
    await startStore(storeFlags);
    const outcomes = await Promise.allSettled(writes);
    const stored = namesOf(await retry(() => request('GET', SECRETS)));
    const acknowledged = outcomes.flatMap((write) =>
      write.status === 'fulfilled' ? [write.value.metadata.name] : [],
    );
    for (const name of [...NAMES, ...acknowledged]) assert.ok(stored.includes(name), `${name} was lost`);
    await retry(() => request('GET', `${CONFIG_MAPS}/large`));
    await create(CONFIG_MAPS, 'recovered');
    await retry(async () => {
      const cached = await request('GET', `${CONFIG_MAPS}?resourceVersion=0`);
      assert.deepEqual(namesOf(cached), [...namesOf(beforeCrash), 'recovered']);
    });

    check('the API server compacts old revisions');
    const old = `${SECRETS}?resourceVersionMatch=Exact&resourceVersion=${namespace.metadata.resourceVersion}`;
    await retry(() => assert.rejects(request('GET', old), /status 410/));

    check('undo brings back a deleted namespace, and rewinds nothing else');
    await checkNamespaceUndo(archiveUrl);

    check('the API server is still ready and has logged no missing feature');
    await whenOk(`${API_URL}/readyz`);
    const complaint = /.*(Unimplemented|feature is not supported|consistency check failed).*/;
    assert.equal(complaint.exec(readFileSync('kube-apiserver.log', 'utf8'))?.[0], undefined);
  },
};
