// Installs and upgrades the release "quorate", and creates what its values refer to.
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../../harness/process.ts';
import { run, writeDocuments } from '../scenario.ts';
import { api } from './api.ts';
import { CHART, Deployment, helm } from './deployment.ts';
import { documented, follow } from './runbook.ts';

export const ROOT = { username: 'root', password: 'a: "$(POD)" #$$' };

export function install(values: object, chart = CHART): Promise<string> {
  const file = writeDocuments('values.json', { minReadySeconds: 1, ...values });
  return helm('install', 'quorate', chart, `--values=${file}`);
}

export function upgrade(...settings: string[]): Promise<string> {
  return helm('upgrade', 'quorate', CHART, '--reuse-values', ...settings.map((one) => `--set=${one}`));
}

/** Writes the chart `parent`, which depends on `chart` once under each alias. */
export function writeParent(chart: string, ...aliases: string[]): void {
  rmSync('parent', { recursive: true, force: true });
  cpSync(chart, 'parent/charts/quorate', { recursive: true });
  const dependencies = aliases.map((alias) => ({ name: 'quorate', version: '*', alias }));
  writeFileSync(
    'parent/Chart.yaml',
    JSON.stringify({ apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies }),
  );
}

/** @returns the chart's `auth` values */
export async function createPassword(): Promise<object> {
  await api('POST', 'secrets', { metadata: { name: 'root' }, stringData: { word: ROOT.password } });
  return { secretName: 'root', secretKey: 'word' };
}

/** Starts Kubernetes, and creates the Secret `certificates` as the documentation says. */
export async function startWithTls(): Promise<{
  deployment: Deployment;
  tls: Record<'ca' | 'cert' | 'key', string>;
}> {
  const [issue = '', ...store] = documented('etcdutl certs');
  await run('sh', ['-c', `${join(projectRoot, 'bin')}/${issue}`]);
  const read = (name: string): string => readFileSync(join('certificates', name), 'utf8');
  const tls = { ca: read('ca.crt'), cert: read('app.crt'), key: read('app.key') };
  const deployment = new Deployment({ tls, ...ROOT });
  await deployment.start();
  await follow(deployment.kubelet, store);
  return { deployment, tls };
}

/** @returns values with TLS, authentication and the archive */
export async function allFeatures(): Promise<object> {
  const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } };
  await api('POST', 'persistentvolumeclaims', { metadata: { name: 'archive' }, spec });
  const auth = await createPassword();
  return { tls: { secretName: 'certificates' }, auth, archive: { claimName: 'archive' } };
}

/** Installs three members, and waits until they serve. */
export async function deployWithAllFeatures(values: object = {}): Promise<Deployment> {
  const { deployment } = await startWithTls();
  await install({ ...(await allFeatures()), ...values });
  await deployment.settle(3);
  return deployment;
}
