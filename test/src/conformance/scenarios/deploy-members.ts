// Validates the compose file and the systemd unit, and starts members with the settings of each.
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { command, projectRoot } from '../../harness/process.ts';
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
  const [first] = await startAll();
  assert.equal(await etcdctl('get', 'greeting', '--print-value-only'), 'hello');
  if (instances.length === 1) return;

  check('a member whose volume is wiped rejoins');
  const wiped = instances[0] as Instance;
  await stop(first as ChildProcess, 'SIGKILL');
  rmSync(wiped.host, { recursive: true });
  startInstance(wiped, 0);
  await whenOk(`${urls[0]}/readyz`);
  const get = [`--endpoints=${urls[0]}`, 'get', 'greeting', '--print-value-only'];
  assert.equal(await run(command('etcdctl'), get), 'hello');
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
