// What a container runtime gives a pod: an address, a DNS name, volumes and variables. Each pod has its own network and
// mount namespaces inside the scenario's, so its command runs unchanged.
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, chownSync, closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { onTerminal } from '../../../harness/terminal.ts';
import { NODE_ADDRESS } from '../control-plane.ts';
import { run } from '../scenario.ts';
import { api, isMember, listNames, NAMESPACE, type Pod, type Volume } from './api.ts';
import { enterImage } from './image.ts';

const SUBNET = '10.244.0';
const HOSTS_FILE_BYTES = 4096;

const addresses = new Map<string, string>();
let lastHost = 1;
let services: readonly string[] = [];

/** Overwrites without truncating, so that a concurrent lookup never finds the file empty. */
function writeHosts(flag = 'r+'): void {
  const lines = [...addresses]
    .filter(([host]) => services.includes(host.split('.')[1] as string))
    .map(([host, address]) => `${address} ${host}\n`);
  writeFileSync('hosts', `127.0.0.1 localhost\n${lines.join('')}`.padEnd(HOSTS_FILE_BYTES, '\n'), { flag });
}

/** The members' names resolve only while their headless Service exists. */
export async function syncDns(): Promise<void> {
  const before = services.join();
  services = await listNames('services');
  if (before !== services.join()) writeHosts();
}

const shell = (...commands: string[]): Promise<string> => run('sh', ['-ec', commands.join('\n')]);

export async function createPodNetwork(): Promise<void> {
  writeHosts('w');
  writeFileSync('nsswitch.conf', 'hosts: files\n');
  await shell(
    'mount -n --bind hosts /etc/hosts',
    'mount -n --bind nsswitch.conf /etc/nsswitch.conf',
    'mount -n -t tmpfs none /run',
    'ip link add name pods address 02:00:00:00:00:01 type bridge',
    `ip address add ${SUBNET}.1/24 dev pods`,
    'ip link set pods up',
  );
}

async function secret(name: string, { optional }: { optional?: boolean }): Promise<Record<string, string>> {
  if (optional && !(await listNames('secrets')).includes(name)) return {};
  const { data } = await api<{ data: Record<string, string> }>('GET', `secrets/${name}`);
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
}

/** The directory behind a claim. A new claim of the same name gets a new one. */
export async function claimDirectory(name: string): Promise<string> {
  const { metadata } = await api<{ metadata: { uid: string } }>('GET', `persistentvolumeclaims/${name}`);
  const directory = resolve('volumes', metadata.uid);
  mkdirSync(directory, { recursive: true });
  return directory;
}

async function filesOf({ spec }: Pod, volume: Volume): Promise<Record<string, string>> {
  if (volume.secret !== undefined) {
    const data = await secret(volume.secret.secretName, volume.secret);
    const { items } = volume.secret;
    return items ? Object.fromEntries(items.map(({ key, path }) => [path, data[key] as string])) : data;
  }
  assert.match(volume.name, /^kube-api-access/);
  const path = `serviceaccounts/${spec.serviceAccountName}/token`;
  const { status } = await api<{ status: { token: string } }>('POST', path, { spec: {} });
  return { token: status.token, namespace: NAMESPACE, 'ca.crt': readFileSync('pki/ca.crt', 'utf8') };
}

async function directoryOf(pod: Pod, volume: Volume): Promise<string> {
  if (volume.persistentVolumeClaim) {
    const claimed = await claimDirectory(volume.persistentVolumeClaim.claimName);
    // A volume belongs to root, and only `fsGroup` lets the pod write to it.
    chownSync(claimed, 0, pod.spec.securityContext.fsGroup ?? 0);
    chmodSync(claimed, 0o2775);
    return claimed;
  }
  const directory = resolve('volumes', pod.metadata.uid, volume.name);
  mkdirSync(directory, { recursive: true });
  for (const [name, content] of Object.entries(await filesOf(pod, volume)))
    writeFileSync(join(directory, name), content);
  return directory;
}

export class Sandbox {
  readonly #host = ++lastHost;
  readonly #id = `pod${this.#host}`;
  readonly address = `${SUBNET}.${this.#host}`;
  readonly #pod: Pod;
  readonly #dnsName: string;

  constructor(pod: Pod) {
    this.#pod = pod;
    this.#dnsName = `${pod.spec.hostname}.${pod.spec.subdomain}.${NAMESPACE}.svc`;
  }

  async create(): Promise<void> {
    const inside = `nsenter --net=/run/netns/${this.#id} ip`;
    await shell(
      `ip netns add ${this.#id}`,
      `ip link add name ${this.#id} type veth peer name eth0 netns ${this.#id}`,
      `ip link set ${this.#id} master pods up`,
      `${inside} address add ${this.address}/24 dev eth0`,
      `${inside} link set lo up`,
      `${inside} link set eth0 up`,
      `${inside} route add ${NODE_ADDRESS} via ${SUBNET}.1`,
    );
    if (isMember(this.#pod)) addresses.set(this.#dnsName, this.address);
    writeHosts();
  }

  /**
   * Starts the container. Its output goes to POD.log.
   * @param exec a command to run in place of the container's
   */
  async start(exec?: readonly string[], { hasTerminal = false } = {}): Promise<ChildProcess> {
    const { metadata, spec } = this.#pod;
    const [{ command, env: variables = [], volumeMounts = [] }] = spec.containers;
    const fields: Record<string, string> = {
      'metadata.name': metadata.name,
      'metadata.namespace': NAMESPACE,
    };
    const env: Record<string, string | undefined> = {
      KUBERNETES_SERVICE_HOST: NODE_ADDRESS,
      KUBERNETES_SERVICE_PORT: '6443',
    };
    const expand = (text: string): string =>
      text.replace(/\$\$|\$\((\w+)\)/g, (whole, name?: string) => (name ? (env[name] ?? whole) : '$'));
    for (const { name, value = '', valueFrom: { fieldRef, secretKeyRef } = {} } of variables) {
      if (secretKeyRef) env[name] = (await secret(secretKeyRef.name, secretKeyRef))[secretKeyRef.key];
      else env[name] = fieldRef ? fields[fieldRef.fieldPath] : expand(value);
    }
    const mounts: string[] = [];
    for (const { name, mountPath } of volumeMounts) {
      const volume = spec.volumes?.find((one) => one.name === name) as Volume;
      mounts.push(await directoryOf(this.#pod, volume), mountPath);
    }
    const assignments = Object.entries(env).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${value}`,
    );
    const enter = [`--net=/run/netns/${this.#id}`, ...enterImage(this.#pod, mounts), ...assignments];
    const log = openSync(`${metadata.name}.log`, 'a');
    const args = [...enter, ...(exec ?? command.map(expand))];
    const child = spawn(
      hasTerminal ? 'script' : 'nsenter',
      hasTerminal ? onTerminal(['nsenter', ...args]) : args,
      {
        stdio: [exec === undefined ? 'ignore' : 'pipe', log, log],
      },
    );
    closeSync(log);
    return child;
  }

  async destroy(): Promise<void> {
    if (isMember(this.#pod)) addresses.delete(this.#dnsName);
    writeHosts();
    await shell(`ip link delete ${this.#id}`, `ip netns delete ${this.#id}`);
  }
}
