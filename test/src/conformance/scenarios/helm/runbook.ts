// Runs the shell blocks of docs/KUBERNETES.md against the test's control plane.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { projectRoot } from '../../../harness/process.ts';
import { run } from '../scenario.ts';
import { NAMESPACE } from './api.ts';
import { helmVariables, inNamespace } from './deployment.ts';
import { IMAGE_BIN } from './image.ts';
import type { Kubelet } from './kubelet.ts';

/** The lines of the guide's first code block that contains `text`, with the placeholders filled in. */
export function documented(text: string): string[] {
  const page = readFileSync(join(projectRoot, 'docs/KUBERNETES.md'), 'utf8');
  const blocks = [...page.matchAll(/^```(?:sh|yaml)\n(.*?)\n```/gms)].map(([, block = '']) => block);
  const block = blocks.find((one) => one.includes(text));
  assert.ok(block, `KUBERNETES.md has no block with "${text}"`);
  return block
    .replaceAll('NAMESPACE', NAMESPACE)
    .replaceAll('REGISTRY', 'localhost')
    .replaceAll('\\\n', '')
    .split('\n');
}

/** Runs commands in a shell. The kubelet's stand-in serves no API, so `kubectl exec` and `cp` go to it directly. */
export async function follow(kubelet: Kubelet, commands: readonly string[]): Promise<void> {
  await inNamespace('config', 'set-context', '--current', `--namespace=${NAMESPACE}`);
  const env = {
    ...helmVariables(),
    KUBECACHEDIR: resolve('kubectl-cache'),
    PATH: `${IMAGE_BIN}:${process.env['PATH']}`,
  };
  for (const command of commands) {
    const [, terminal, pod, inside] = /^kubectl exec (-it )?(\S+) -- (.*)/.exec(command) ?? [];
    const [, source, receiver, target] = /^kubectl cp (\S+) (\S+):(\S+)$/.exec(command) ?? [];
    if (pod && inside) await kubelet.exec(pod, ['sh', '-c', inside], terminal && 'y\n');
    else if (source && receiver && target) {
      // Like kubectl, this needs tar in the image.
      const packed = execFileSync('tar', ['-c', `--transform=s|.*|${basename(target)}|`, source]);
      await kubelet.exec(receiver, ['tar', '-xmf', '-', '-C', dirname(target)], packed);
    } else await run('sh', ['-c', command], { env });
  }
}
