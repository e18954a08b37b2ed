// A member and kube-apiserver, started with the unchanged flags and certificates that kubeadm generates.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { type MemberKind, programOf } from '../../harness/cluster.ts';
import { run, start, whenOk, writeDocuments } from './scenario.ts';

export const KUBERNETES_PROGRAMS = ['kubeadm', 'kube-apiserver', 'kubectl'];
/** `kubectl proxy`, which adds the administrator's credentials. */
export const API_URL = 'http://127.0.0.1:8001';
/** kubeadm refuses 127.0.0.1, so the namespace's loopback interface gets a second address. */
export const NODE_ADDRESS = '192.0.2.1';
const KUBECTL_FLAGS = ['--kubeconfig=super-admin.conf', '--cache-dir=kubectl-cache'];

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: number | string };
}

interface Container {
  readonly command: readonly string[];
  readonly ports?: readonly { readonly name: string; readonly containerPort: number }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}

export interface Resource {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly continue?: string;
  };
  readonly items?: readonly Resource[];
  readonly data?: Readonly<Record<string, string>>;
}

/** A request to the API server, as the administrator. @throws Error with the status and the body of a refusal */
export async function request(method: string, path: string, body?: object): Promise<Resource> {
  const response = await fetch(API_URL + path, {
    method,
    headers: { 'content-type': 'application/json' },
    body: body === undefined ? null : JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`status ${response.status}: ${method} ${path}: ${await response.text()}`);
  return (await response.json()) as Resource;
}

export function kubectl(...args: readonly string[]): Promise<string> {
  return run('kubectl', [...KUBECTL_FLAGS, ...args]);
}

async function passProbes(container: Container, host: string): Promise<void> {
  for (const { httpGet } of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    const port = container.ports?.find(({ name }) => name === httpGet.port)?.containerPort ?? httpGet.port;
    await whenOk(`http://${host}:${port}${httpGet.path}`);
  }
}

async function generateFiles(): Promise<void> {
  await run('ip', ['address', 'add', `${NODE_ADDRESS}/32`, 'dev', 'lo']);
  const apiVersion = 'kubeadm.k8s.io/v1beta4';
  const config = writeDocuments(
    'kubeadm.yaml',
    {
      apiVersion,
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: NODE_ADDRESS },
      nodeRegistration: { name: 'control-plane', criSocket: `unix://${resolve('unused.sock')}` },
    },
    {
      apiVersion,
      kind: 'ClusterConfiguration',
      kubernetesVersion: await run('kubeadm', ['version', '--output=short']),
      certificatesDir: resolve('pki'),
      etcd: { local: { dataDir: resolve('etcd-data') } },
    },
  );
  const env = { KUBEADM_INIT_DRYRUN_DIR: resolve('manifests') };
  for (const phase of [
    ['certs', 'all'],
    ['kubeconfig', 'super-admin', '--kubeconfig-dir', process.cwd()],
    ['etcd', 'local', '--dry-run'],
    ['control-plane', 'apiserver', '--dry-run'],
  ]) {
    await run('kubeadm', ['init', 'phase', ...phase, '--config', config], { env });
  }
}

function staticPod(name: string): Container {
  const files = readdirSync('manifests', { recursive: true, encoding: 'utf8' });
  const file = files.find((path) => path.endsWith(`${name}.yaml`));
  assert.ok(file, `kubeadm wrote no manifest for ${name}`);
  const pod: { spec: { containers: [Container] } } = parse(readFileSync(resolve('manifests', file), 'utf8'));
  return pod.spec.containers[0];
}

/** Starts or restarts the control plane's member. */
export async function startStore(
  flags: readonly string[] = [],
  kind: MemberKind = 'ours',
): Promise<ChildProcess> {
  const container = staticPod('etcd');
  const member = start('etcd', [...programOf(kind), ...container.command.slice(1), ...flags]);
  await passProbes(container, '127.0.0.1');
  return member;
}

/** Resolves once the API server is ready. */
export async function startControlPlane(
  apiServerFlags: readonly string[] = [],
  storeFlags: readonly string[] = [],
  kind: MemberKind = 'ours',
): Promise<{ member: ChildProcess; apiServer: ChildProcess }> {
  await generateFiles();
  const member = await startStore(storeFlags, kind);
  const apiServer = await startApiServer([...staticPod('kube-apiserver').command, ...apiServerFlags]);
  return { member, apiServer };
}

/** Starts only the API server, on plaintext members that are already running. */
export async function startApiServerOn(endpoints: readonly string[]): Promise<void> {
  await generateFiles();
  const command = staticPod('kube-apiserver').command.filter((flag) => !flag.startsWith('--etcd-'));
  await startApiServer([...command, `--etcd-servers=${endpoints.join()}`]);
}

async function startApiServer(command: readonly string[]): Promise<ChildProcess> {
  const apiServer = start('kube-apiserver', command);
  start('kubectl-proxy', ['kubectl', ...KUBECTL_FLAGS, 'proxy']);
  await whenOk(`${API_URL}/readyz`);
  return apiServer;
}
