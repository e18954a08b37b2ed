// A runaway custom resource under kube-apiserver hits its prefix quota, and the rest of the cluster keeps working.
import assert from 'node:assert/strict';
import { API_URL, KUBERNETES_PROGRAMS, request, startControlPlane, startStore } from './control-plane.ts';
import { check, retry, type Scenario, stop, whenOk } from './scenario.ts';

const REPORTS = '/apis/quorate.test/v1/reports';
const CONFIG_MAPS = '/api/v1/namespaces/kube-system/configmaps';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const PREFIX = '/registry/quorate.test/reports/';
const LIMIT_BYTES = 2 * 2 ** 20;
/** The flood is twice the size of the store's quota. */
const STORE_FLAGS = [`--quota-backend-bytes=${16 * 2 ** 20}`, `--prefix-quota=${PREFIX}=2MiB`];
const REPORT_BYTES = 64 * 1024;
const WRITERS = 16;
const REPORTS_PER_WRITER = 32;
const REFUSAL =
  /status 500: .*prefix quota exceeded: \\"\/registry\/quorate.test\/reports\/\\" is limited to 2 MiB/;

function createReport(name: string): Promise<object> {
  const report = { apiVersion: 'quorate.test/v1', kind: 'Report', text: 'a'.repeat(REPORT_BYTES) };
  return request('POST', REPORTS, { ...report, metadata: { name } });
}

async function defineReports(): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', properties: { text: { type: 'string' } } } };
  await request('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'reports.quorate.test' },
    spec: {
      group: 'quorate.test',
      scope: 'Cluster',
      names: { kind: 'Report', plural: 'reports' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
  await retry(() => request('GET', REPORTS));
}

/** @returns the names of the reports that were created */
async function flood(): Promise<string[]> {
  const created: string[] = [];
  const write = async (_: unknown, writer: number): Promise<void> => {
    for (let at = 0; at < REPORTS_PER_WRITER; at++) {
      const name = `report-${100 + writer}-${100 + at}`;
      await createReport(name).then(
        () => created.push(name),
        (error: Error) => assert.match(error.message, REFUSAL),
      );
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return created;
}

async function usedBytes(): Promise<number> {
  const page = await whenOk('http://127.0.0.1:2381/metrics');
  assert.doesNotMatch(page, /^etcd_debugging_server_alarms\{.* 1$/m);
  return Number(/^quorate_prefix_quota_used\{.*resource="bytes"\} (\d+)/m.exec(page)?.[1]);
}

export const kubernetesQuota: Scenario = {
  title: 'Kubernetes with a prefix quota',
  programs: KUBERNETES_PROGRAMS,
  async run() {
    check('the API server becomes ready');
    const { member } = await startControlPlane([], STORE_FLAGS);
    await defineReports();
    let lease = await retry(() => request('POST', LEASES, { metadata: { name: 'controller' } }));

    check('a runaway custom resource hits its quota while config maps and leases keep working');
    let round = 0;
    const useCluster = async (): Promise<void> => {
      const name = `round-${round++}`;
      await request('POST', CONFIG_MAPS, { metadata: { name }, data: { name } });
      lease = await request('PUT', `${LEASES}/controller`, { ...lease, spec: { holderIdentity: name } });
    };
    let isFlooding = true;
    const [[first, second]] = await Promise.all([
      flood().finally(() => {
        isFlooding = false;
      }),
      (async () => {
        while (isFlooding) await useCluster();
      })(),
    ]);
    await useCluster();
    const used = await usedBytes();
    assert.ok(used <= LIMIT_BYTES && used > LIMIT_BYTES - 2 * REPORT_BYTES, `${used} bytes are in use`);

    check('at the quota, an update that does not grow passes, and a duplicate is still a conflict');
    const report = await request('GET', `${REPORTS}/${first}`);
    const update = (object: object, text: string) =>
      request('PUT', `${REPORTS}/${first}`, { ...object, text });
    const updated = await update(report, 'b'.repeat(REPORT_BYTES));
    await assert.rejects(update(updated, 'c'.repeat(4 * REPORT_BYTES)), REFUSAL);
    await assert.rejects(createReport(`${first}`), /status 409/);

    check('the count survives SIGKILL of the member');
    const beforeCrash = await usedBytes();
    await stop(member, 'SIGKILL');
    let store = await startStore(STORE_FLAGS);
    assert.equal(await usedBytes(), beforeCrash);
    await retry(() => request('GET', `${REPORTS}/${first}`));
    await assert.rejects(createReport('one-more'), REFUSAL);

    check('a delete makes room');
    await request('DELETE', `${REPORTS}/${second}`);
    await createReport('one-more');

    check('a full byte quota refuses to delete an object with finalizers, and a full key quota does not');
    await request('DELETE', `${REPORTS}/one-more`);
    const metadata = { name: 'guarded', finalizers: ['quorate.test/cleanup'] };
    await request('POST', REPORTS, { apiVersion: 'quorate.test/v1', kind: 'Report', metadata });
    const lowerQuota = async (limit: string): Promise<void> => {
      await stop(store, 'SIGKILL');
      store = await startStore([`--prefix-quota=${PREFIX}=${limit}`]);
      await retry(() => request('GET', `${REPORTS}/guarded`));
    };
    await lowerQuota('1KiB');
    await assert.rejects(request('DELETE', `${REPORTS}/guarded`), /status 500: .*prefix quota exceeded/);
    await request('DELETE', `${REPORTS}/${first}`);
    await lowerQuota('1keys');
    await request('DELETE', `${REPORTS}/guarded`);
    await whenOk(`${API_URL}/readyz`);
  },
};
