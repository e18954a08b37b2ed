// Types the commands of docs/TRIAL.md beside Go etcd, which runs with kubeadm's flags under kube-apiserver.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { consoleExamples, type Example, patternOf } from '../../docs/console-blocks.ts';
import { quote, Shell } from '../../docs/shell.ts';
import { NEWER_GO_ETCD, projectRoot } from '../../harness/tools.ts';
import { KUBERNETES_PROGRAMS, NODE_ADDRESS, request, startControlPlane } from './control-plane.ts';
import { check, retry, run, type Scenario } from './scenario.ts';

const LEARNER_ADDRESS = '192.0.2.4';
const SHOWN_REVISION = '--rev 812';

/** Members check a peer's source address against its certificate, so each address must be reached from the other. */
async function addLearnerAddress(): Promise<void> {
  await run('ip', ['address', 'add', `${LEARNER_ADDRESS}/32`, 'dev', 'lo']);
  for (const route of [`${NODE_ADDRESS} src ${LEARNER_ADDRESS}`, `${LEARNER_ADDRESS} src ${NODE_ADDRESS}`])
    await run('ip', `route replace local ${route} dev lo table local`.split(' '));
}

/** Only kubeadm's directory and the revision differ from the page. This function waits where a reader would. */
async function follow(directory: string, examples: readonly Example[]): Promise<Shell> {
  const shell = new Shell(resolve(directory));
  await shell.run(`PATH=${quote(join(projectRoot, 'bin'))}:$PATH`);
  let revision = '';
  const type = async (command: string, output: string): Promise<void> => {
    const typed = command.replaceAll('/etc/kubernetes', process.cwd()).replace(SHOWN_REVISION, revision);
    const printed = (await shell.run(typed)).trim();
    assert.match(printed, patternOf(output.replace(SHOWN_REVISION, '--rev …')), `${typed}\n${printed}`);
    assert.doesNotMatch(printed, /^(Error|CRITICAL)|hold the same data|Do not promote/m);
    revision = /--rev \d+/.exec(printed)?.[0] ?? revision;
  };
  for (const { command, output } of examples) {
    if (command.includes(' put '))
      await retry(() => type('etcdutl archive verify file://$PWD/archive >/dev/null; echo $?', '0'));
    if (command.includes(SHOWN_REVISION))
      await retry(async () =>
        assert.match(await shell.run(`etcdctl get /trial/color ${revision}`), /has been compacted/),
      );
    if (command.endsWith('doctor') || output.includes(SHOWN_REVISION))
      await retry(() => type(command, output));
    else await type(command, output);
  }
  return shell;
}

export const trial: Scenario = {
  title: 'The trial guide',
  programs: [...KUBERNETES_PROGRAMS, NEWER_GO_ETCD],
  async run() {
    const examples = consoleExamples(readFileSync(join(projectRoot, 'docs/TRIAL.md'), 'utf8'));
    check("the learner gets a certificate from kubeadm's CA");
    await startControlPlane(['--etcd-compaction-interval=3s'], [], 'newer-go');
    await addLearnerAddress();
    const files = readdirSync('pki/etcd');
    const onControl = examples.filter(({ host }) => host === 'control');
    await follow('.', onControl.slice(0, -1));

    for (const [ending, other] of [
      ['remove', 'promote'],
      ['promote', 'remove'],
    ] as const) {
      check(
        `it joins, undoes a compacted delete and agrees with Go etcd, and member ${ending} ends the trial`,
      );
      for (const file of ['ca.crt', 'trial.crt', 'trial.key'])
        cpSync(join('pki/etcd', file), join(ending, file));
      const shell = await follow(
        ending,
        examples.filter(({ host, command }) => host === 'trial' && !command.includes(`member ${other}`)),
      );
      if (ending === 'remove') await shell.run('wait');
      await request('POST', '/api/v1/namespaces', { metadata: { name: ending } });
      assert.equal((await shell.run('etcdctl alarm list')).trim(), '');
    }
    check("the last step leaves kubeadm's directory as it was");
    await follow('.', onControl.slice(-1));
    assert.deepEqual(readdirSync('pki/etcd'), files);
  },
};
