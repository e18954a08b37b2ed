// Runs the shell blocks of docs/DEPLOYMENT.md against the test's control plane.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { projectRoot } from '../../../harness/process.ts';
import { run } from '../scenario.ts';
import { NAMESPACE } from './api.ts';
import { inNamespace } from './deployment.ts';
import type { Kubelet } from './kubelet.ts';

/** The commands of the first block that contains `text`, for the test's namespace. */
export function documented(text: string): string[] {
  const page = readFileSync(join(projectRoot, 'docs/DEPLOYMENT.md'), 'utf8');
  const blocks = [...page.matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block = '']) => block);
  const block = blocks.find((one) => one.includes(text));
  assert.ok(block, `DEPLOYMENT.md has no command with "${text}"`);
  return block.replaceAll('NAMESPACE', NAMESPACE).replaceAll('\\\n', '').split('\n');
}

/** Runs commands in a shell. The kubelet's stand-in serves no API, so `kubectl exec` goes to it directly. */
export async function follow(kubelet: Kubelet, commands: readonly string[]): Promise<void> {
  await inNamespace('config', 'set-context', '--current', `--namespace=${NAMESPACE}`);
  const env = {
    KUBECONFIG: resolve('super-admin.conf'),
    KUBECACHEDIR: resolve('kubectl-cache'),
    PATH: `${join(projectRoot, 'bin')}:${process.env['PATH']}`,
  };
  for (const command of commands) {
    const [, pod, inside] = /^kubectl exec (\S+) -- (.*)/.exec(command) ?? [];
    if (pod === undefined || inside === undefined) await run('sh', ['-c', command], { env });
    else await kubelet.exec(pod, ['sh', '-c', inside]);
  }
}
