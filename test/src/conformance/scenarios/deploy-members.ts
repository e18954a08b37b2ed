// Validates the compose file, the systemd unit and the StatefulSet, and starts members with the settings of each.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { command, projectRoot } from '../../harness/process.ts';
import {
  type Container,
  KUBERNETES_PROGRAMS,
  kubectl,
  passProbes,
  startControlPlane,
} from './control-plane.ts';
import { check, retry, run, type Scenario, start, stop, whenOk } from './scenario.ts';

type Variables = Record<string, string>;

/** A member as a deployment file describes it. */
interface Instance {
  readonly host: string;
  readonly command: readonly string[];
  readonly environment: Variables;
  /** The path of its persistent storage. */
  readonly volume: string;
}

const addressOf = (at: number): string => `127.0.0.${at + 1}`;

/** Only the wildcard address and the path of the volume are replaced. */
function startInstance(
  { host, command: [program = '', ...flags], environment, volume }: Instance,
  at: number,
): ChildProcess {
  const localize = (text: string): string =>
    text.replace('0.0.0.0', addressOf(at)).replace(volume, resolve(host));
  const variables = Object.entries(environment).map(([name, value]) => [name, localize(value)]);
  mkdirSync(host, { recursive: true });
  return start(host, [resolve(projectRoot, 'bin', program), ...flags.map(localize)], {
    env: { ...process.env, ...Object.fromEntries(variables) },
  });
}

/** Leaves the members running. */
async function checkInstances(instances: readonly Instance[]): Promise<void> {
  const hosts = instances.map(({ host }, at) => `${addressOf(at)} ${host}\n`);
  writeFileSync('hosts', `127.0.0.1 localhost\n${hosts.join('')}`);
  await run('mount', ['--no-mtab', '--bind', 'hosts', '/etc/hosts']);
  const urls = instances.map(({ host }) => `http://${host}:2379`);
  const etcdctl = (...args: string[]): Promise<string> =>
    retry(() => run(command('etcdctl'), [`--endpoints=${urls.join()}`, ...args]));
  const startAll = async (): Promise<ChildProcess[]> => {
    const members = instances.map(startInstance);
    for (const url of urls) await whenOk(`${url}/health`);
    return members;
  };

  check('its settings start a cluster that advertises its host names');
  const members = await startAll();
  await etcdctl('put', 'greeting', 'hello');
  await retry(async () => {
    const list = await etcdctl('member', 'list');
    for (const url of urls) assert.ok(list.includes(url), list);
  });

  check('data is on the volume and survives a restart');
  for (const member of members) await stop(member, 'SIGTERM');
  for (const { host } of instances) assert.ok(existsSync(join(host, 'data/member/wal')), host);
  await startAll();
  assert.equal(await etcdctl('get', 'greeting', '--print-value-only'), 'hello');
}

interface ComposeService extends Pick<Instance, 'command' | 'environment'> {
  readonly build: { readonly context: string; readonly dockerfile: string };
  readonly volumes: readonly [{ readonly source: string; readonly target: string }];
  readonly healthcheck: { readonly test: readonly ['CMD', 'etcdctl', ...string[]] };
}

export const compose: Scenario = {
  title: 'deploy/compose.yaml',
  programs: ['docker-compose'],
  async run() {
    check('docker-compose accepts it, and each member has its own volume');
    const config = await run('docker-compose', [
      '-f',
      join(projectRoot, this.title),
      'config',
      '--format=json',
    ]);
    const services = Object.entries<ComposeService>(JSON.parse(config).services);
    assert.equal(new Set(services.map(([, { volumes }]) => volumes[0].source)).size, 3);
    for (const [, { build }] of services) assert.ok(existsSync(resolve(build.context, build.dockerfile)));

    await checkInstances(
      services.map(([host, service]) => ({ ...service, host, volume: service.volumes[0].target })),
    );

    check('the health check passes');
    for (const [host, { healthcheck }] of services) {
      const [, program, ...args] = healthcheck.test;
      await retry(() => run(command(program), args, { env: { ETCDCTL_ENDPOINTS: `http://${host}:2379` } }));
    }
  },
};

export const systemdUnit: Scenario = {
  title: 'deploy/quorate.service',
  programs: ['systemd-analyze'],
  async run() {
    check('systemd-analyze has no complaint');
    const unit = readFileSync(join(projectRoot, this.title), 'utf8').replaceAll('/opt/quorate/', projectRoot);
    writeFileSync('quorate.service', unit);
    // With this option, warnings about this unit fail the command and those about the host's units do not.
    await run('systemd-analyze', ['verify', '--recursive-errors=no', resolve('quorate.service')]);

    const values = (key: string): string[] => unit.match(new RegExp(`(?<=^${key}=).*`, 'gm')) ?? [];
    await checkInstances([
      {
        host: 'localhost',
        command: values('ExecStart').flatMap((line) => line.split(' ')),
        environment: Object.fromEntries(values('Environment').map((pair) => pair.split('='))),
        volume: join('/var/lib', ...values('StateDirectory')),
      },
    ]);
  },
};

interface MemberContainer extends Container {
  readonly image: string;
  readonly env: readonly { name: string; value?: string; valueFrom?: { fieldRef: { fieldPath: string } } }[];
  readonly volumeMounts: readonly [{ readonly mountPath: string }];
}

interface StatefulSet {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    replicas: number;
    serviceName: string;
    template: { spec: { containers: [MemberContainer] } };
  };
}

/** Names a pod and expands its variables as Kubernetes does. */
function podOf({ metadata, spec }: StatefulSet, ordinal: number): Instance {
  const [container] = spec.template.spec.containers;
  const pod = `${metadata.name}-${ordinal}`;
  const fields: Variables = { 'metadata.name': pod, 'metadata.namespace': metadata.namespace };
  const environment: Variables = {};
  const expand = (text: string): string =>
    text.replace(/\$\((\w+)\)/g, (whole, name: string) => environment[name] ?? whole);
  for (const { name, value = '', valueFrom } of container.env) {
    environment[name] = fields[valueFrom?.fieldRef.fieldPath ?? ''] ?? expand(value);
  }
  return {
    host: `${pod}.${spec.serviceName}.${metadata.namespace}.svc`,
    command: container.command.map(expand),
    environment,
    volume: container.volumeMounts[0].mountPath,
  };
}

export const statefulSet: Scenario = {
  title: 'deploy/kubernetes.yaml',
  programs: KUBERNETES_PROGRAMS,
  async run() {
    check('kube-apiserver accepts it under the restricted Pod Security Standard');
    const { apiServer, member } = await startControlPlane();
    await kubectl('create', 'namespace', 'store');
    await kubectl('label', 'namespace', 'store', 'pod-security.kubernetes.io/warn=restricted');
    const flags = [
      '--namespace=store',
      '--dry-run=server',
      '--validate=strict',
      '--warnings-as-errors',
      '--output=json',
    ];
    const { items }: { items: StatefulSet[] } = JSON.parse(
      await kubectl('apply', '-f', join(projectRoot, this.title), ...flags),
    );
    for (const child of [apiServer, member]) await stop(child, 'SIGKILL');
    const set = items.find(({ kind }) => kind === 'StatefulSet');
    assert.ok(set);
    const [container] = set.spec.template.spec.containers;

    check("the image tag is the package's version");
    assert.equal(
      container.image,
      `quorate:${JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')).version}`,
    );

    const pods = Array.from({ length: set.spec.replicas }, (_, ordinal) => podOf(set, ordinal));
    await checkInstances(pods);

    check('the probes pass');
    for (const { host } of pods) await passProbes(container, host);
  },
};
