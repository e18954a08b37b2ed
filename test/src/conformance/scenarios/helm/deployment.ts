// A release on a real control plane, with a client that writes throughout. Outside a deliberate outage, the
// scenario fails if a pod is stopped whose vote the quorum needs, or if writes stall.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { type ClientOptions, EtcdClient } from '@quorate/client';
import type { Member } from '@quorate/proto';
import { eventually, sleep } from '../../../harness/cluster.ts';
import { projectRoot } from '../../../harness/process.ts';
import { KUBERNETES_PROGRAMS, kubectl, startControlPlane } from '../control-plane.ts';
import { retry, run, start } from '../scenario.ts';
import { api, isMember, listPods, NAMESPACE, type Pod } from './api.ts';
import { IMAGE_BIN } from './image.ts';
import { Kubelet } from './kubelet.ts';

export const CHART = join(projectRoot, 'deploy/helm');
export const DEPLOYMENT_PROGRAMS = [
  ...KUBERNETES_PROGRAMS,
  'kube-controller-manager',
  'nsenter',
  join(IMAGE_BIN, 'etcd'),
];

const CONTROLLERS =
  'statefulset,deployment,replicaset,job,disruption,serviceaccount,garbagecollector,pvc-protection,resourcequota';
const MAX_MEMBERS = 5;
const WRITE_INTERVAL_MS = 100;
const REQUEST_TIMEOUT_MS = 5_000;
/** Several elections on a loaded machine. */
const MAX_STALL_MS = 30_000;
const SETTLE_TIMEOUT_MS = 300_000;

type Access = Pick<ClientOptions, 'tls' | 'username' | 'password'>;

export const podNames = (count: number, name = 'quorate'): string[] =>
  Array.from({ length: count }, (_, at) => `${name}-${at}`);

export const inNamespace = (...args: string[]): Promise<string> =>
  kubectl(`--namespace=${NAMESPACE}`, ...args);

export const helmVariables = (): Record<string, string> => ({
  HELM_CACHE_HOME: resolve('helm'),
  HELM_CONFIG_HOME: resolve('helm'),
  HELM_DATA_HOME: resolve('helm'),
  KUBECONFIG: resolve('super-admin.conf'),
});

export const helm = (...args: string[]): Promise<string> =>
  run('helm', [`--namespace=${NAMESPACE}`, ...args], { env: helmVariables() });

export class Deployment {
  readonly kubelet = new Kubelet({
    beforeStop: (pod) => this.#checkQuorumWithout(pod),
  });
  readonly client: EtcdClient;
  readonly #access: Access;
  readonly #name: string;
  readonly #acknowledged: string[] = [];
  #writes = 0;
  #isOutage = true;
  #isWriting = false;
  #writer: Promise<void> | undefined;

  /** @param name the StatefulSet's name */
  constructor(access: Access = {}, name = 'quorate') {
    this.#name = name;
    this.#access = access;
    this.client = this.connect(podNames(MAX_MEMBERS, name));
  }

  /** Starts Kubernetes with an empty namespace, and the writer. */
  async start(): Promise<void> {
    await startControlPlane();
    const flags = ['--kubeconfig=super-admin.conf', '--leader-elect=false', '--secure-port=0'];
    start('kube-controller-manager', ['kube-controller-manager', ...flags, `--controllers=${CONTROLLERS}`]);
    await kubectl('create', 'namespace', NAMESPACE);
    await kubectl('label', 'namespace', NAMESPACE, 'pod-security.kubernetes.io/enforce=restricted');
    await retry(() => api('GET', 'serviceaccounts/default'));
    await this.kubelet.start();
    this.resumeWrites();
  }

  connect(pods: readonly string[], access = this.#access): EtcdClient {
    const scheme = this.#access.tls === undefined ? 'http' : 'https';
    const endpoints = pods.map((pod) => `${scheme}://${pod}.${this.#name}-peers.${NAMESPACE}.svc:2379`);
    return new EtcdClient({ endpoints, timeoutMs: REQUEST_TIMEOUT_MS, ...access });
  }

  async members(): Promise<readonly Member[]> {
    return (await retry(() => this.client.cluster.memberList({ linearizable: true }))).members;
  }

  /** Permits the loss of the quorum until the next `settle`. */
  beginOutage(): void {
    this.#isOutage = true;
  }

  /** Begins an outage without writes. @returns the last revision */
  async pauseWrites(): Promise<number> {
    this.beginOutage();
    this.#isWriting = false;
    await this.#writer;
    return (await retry(() => this.client.kv.put('paused', ''))).header?.revision as number;
  }

  resumeWrites(): void {
    this.#isWriting = true;
    this.#writer = this.#write();
  }

  /** Waits for further acknowledged writes. */
  async progress(): Promise<void> {
    const wanted = this.#acknowledged.length + 10;
    await retry(() => assert.ok(this.#acknowledged.length >= wanted, 'writes are not acknowledged'));
  }

  /** Waits until exactly these pods are current, ready and voting, then looks for every acknowledged write on each. */
  async settle(replicas: number): Promise<void> {
    const names = podNames(replicas, this.#name);
    await eventually('the release did not settle', SETTLE_TIMEOUT_MS, async () => {
      await sleep(1000);
      const { metadata, status } = await api<{
        metadata: { generation: number };
        status: { observedGeneration: number; updateRevision: string };
      }>('GET', `statefulsets/${this.#name}`);
      assert.equal(status.observedGeneration, metadata.generation);
      const pods = (await this.memberPods()).map(({ metadata: { name, labels } }) => [
        name,
        labels?.['controller-revision-hash'],
        this.kubelet.isServing(name),
      ]);
      assert.deepEqual(
        pods,
        names.map((name) => [name, status.updateRevision, true]),
      );
      const members = (await this.members()).map(({ name, isLearner }) => (isLearner ? 'learner' : name));
      assert.deepEqual(members.sort(), names);
      return true;
    });
    await this.progress();
    this.#isOutage = false;
    const expected = [...this.#acknowledged];
    for (const name of names) {
      const client = this.connect([name]);
      const { kvs } = await retry(() =>
        client.kv.range({ key: Buffer.from('w/'), rangeEnd: Buffer.from('w0') }),
      );
      client.close();
      const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
      assert.deepEqual(
        expected.filter((key) => !stored.has(key)),
        [],
        `${name} lacks acknowledged writes`,
      );
    }
  }

  /** The UIDs of these pods, which change when a pod is replaced; undefined for a pod that is being deleted. */
  async uids(...names: string[]): Promise<(string | undefined)[]> {
    const pods = (await this.memberPods()).filter(({ metadata }) => !metadata.deletionTimestamp);
    return names.map((name) => pods.find(({ metadata }) => metadata.name === name)?.metadata.uid);
  }

  /** Waits until this is the last line that a rollout pod has logged. */
  async rolloutSays(text: string): Promise<void> {
    await retry(() => {
      const logs = readdirSync('.').filter((name) => name.startsWith('quorate-rollout-'));
      assert.ok(
        logs.some((name) => readFileSync(name, 'utf8').endsWith(`${text}\n`)),
        text,
      );
    });
  }

  /** Whether this member of a pair says that either would go on alone. */
  async isProtected(pod: string): Promise<boolean> {
    const response = await fetch(`http://${pod}.${this.#name}-peers.${NAMESPACE}.svc:2381/metrics`);
    return (await response.text()).includes('quorate_witness_state{state="protected"} 1');
  }

  async memberPods(): Promise<Pod[]> {
    return (await listPods()).filter(isMember);
  }

  async #checkQuorumWithout(pod: Pod): Promise<void> {
    if (this.#isOutage || !isMember(pod)) return;
    const { metadata } = pod;
    const voters = (await this.members()).filter(({ isLearner }) => !isLearner).map(({ name }) => name);
    const serving = voters.filter((name) => this.kubelet.isVoting(name));
    if (voters.length === 2) {
      // A member of a pair may be restarting when the pod of a removed member stops.
      if (!voters.includes(metadata.name)) return;
      if (serving.length === 1 && (await this.isProtected(serving[0] as string))) return;
    }
    assert.ok(2 * serving.length > voters.length, `stopping ${metadata.name} leaves ${serving} of ${voters}`);
  }

  async #write(): Promise<void> {
    let progressMs = performance.now();
    while (this.#isWriting) {
      const key = `w/${this.#writes++}`;
      const isAcknowledged = await this.client.kv.put(key, '').then(
        () => true,
        () => false,
      );
      if (isAcknowledged) this.#acknowledged.push(key);
      if (isAcknowledged || this.#isOutage) progressMs = performance.now();
      assert.ok(performance.now() - progressMs < MAX_STALL_MS, 'writes have stalled');
      await sleep(WRITE_INTERVAL_MS);
    }
  }
}
