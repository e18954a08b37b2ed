// kube-apiserver is one user with a connection for each resource type, so a flood of events must not delay its leases.
// The member's disk hangs while the flood arrives. That builds a backlog on any machine, and the revisions show who went first.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { SyncTracer } from '../../robustness/sync-trouble.ts';
import { API_URL, KUBERNETES_PROGRAMS, type Resource, request, startControlPlane } from './control-plane.ts';
import { check, retry, type Scenario, whenOk } from './scenario.ts';

const EVENTS = '/api/v1/namespaces/kube-system/events';
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
const EVENT_COUNT = 200;
const EVENT_BYTES = 200_000;
/** Far more than the API server's own traffic, so that the member's byte count shows when the renewal has arrived. */
const RENEWAL_BYTES = 100_000;
const HANG_MS = 60_000;
/** No request may time out while the disk hangs. */
const STORE_FLAGS = ['--election-timeout=25000'];
/** Granting the events' lease would wait for the disk, and the API server would hold the flood back itself. */
const API_SERVER_FLAGS = ['--event-ttl=0'];

async function metric(series: string): Promise<number> {
  const lines = (await whenOk('http://127.0.0.1:2381/metrics')).split('\n');
  return Number(
    lines
      .find((line) => line.startsWith(series))
      ?.split(' ')
      .at(-1) ?? 0,
  );
}

const receivedBytes = (): Promise<number> => metric('etcd_network_client_grpc_received_bytes_total ');
const revisionOf = ({ metadata }: Resource): number => Number(metadata.resourceVersion);

export const kubernetesFlood: Scenario = {
  title: 'Kubernetes with a flood of events',
  programs: [...KUBERNETES_PROGRAMS, 'strace'],
  async run() {
    check('the API server becomes ready');
    const { member } = await startControlPlane(API_SERVER_FLAGS, STORE_FLAGS);
    const lease = await retry(() => request('POST', LEASES, { metadata: { name: 'controller' } }));

    check('a flood of events waits in the queue');
    const tracer = SyncTracer.slow(member.pid as number, HANG_MS);
    await retry(() =>
      assert.doesNotMatch(readFileSync(`/proc/${member.pid}/status`, 'utf8'), /TracerPid:\s+0/),
    );
    const beforeFlood = await receivedBytes();
    const event = { involvedObject: { namespace: 'kube-system' }, message: 'm'.repeat(EVENT_BYTES) };
    const events = Promise.all(
      Array.from({ length: EVENT_COUNT }, (_, at) =>
        request('POST', EVENTS, { ...event, metadata: { name: `event-${at}` } }),
      ),
    );
    await retry(async () => assert.ok((await receivedBytes()) - beforeFlood >= EVENT_COUNT * EVENT_BYTES));
    const waiting = await metric('quorate_queue_waiting_requests{client="127.0.0.1",queue="writes"}');
    assert.ok(waiting > EVENT_COUNT / 2, `${waiting} events wait`);

    check('a lease that is renewed after the flood has arrived is written before the waiting events');
    const beforeRenewal = await receivedBytes();
    const metadata = { ...lease.metadata, annotations: { padding: 'p'.repeat(RENEWAL_BYTES) } };
    const renewal = request('PUT', `${LEASES}/controller`, { ...lease, metadata });
    await retry(async () => assert.ok((await receivedBytes()) - beforeRenewal >= RENEWAL_BYTES));
    await tracer.stop();
    const renewed = revisionOf(await renewal);
    const later = (await events).filter((created) => revisionOf(created) > renewed).length;
    // The connection of the events has its own turn, once as a newcomer and once in the rotation.
    assert.ok(later >= waiting - 2, `${later} of ${waiting} waiting events were written after the lease`);
    await whenOk(`${API_URL}/readyz`);
  },
};
