// The chart under the tools that operators use on every chart, with its default update strategy.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { released } from '../../../harness/tools.ts';
import { check, retry, type Scenario, writeDocuments } from '../scenario.ts';
import { api, listPods } from './api.ts';
import { CHART, DEPLOYMENT_PROGRAMS, Deployment, helm, inNamespace, podNames } from './deployment.ts';
import { createPassword, install, ROOT, startWithTls, upgrade } from './release.ts';

const programs = [...DEPLOYMENT_PROGRAMS, 'helm'];

const rolloutStatus = (timeout: string): Promise<string> =>
  inNamespace('rollout', 'status', 'statefulset/quorate', `--timeout=${timeout}`);

const logged = (pod: string, text: RegExp): Promise<void> =>
  retry(() => assert.match(readFileSync(`${pod}.log`, 'utf8'), text));

/** Unlike `settle`, this does not wait: it checks what a tool has just claimed. */
async function assertRolledOut(deployment: Deployment): Promise<void> {
  const { status } = await api<{ status: { updateRevision: string } }>('GET', 'statefulsets/quorate');
  assert.deepEqual(
    (await deployment.memberPods()).map(({ metadata: { name, labels } }) => [
      labels?.['controller-revision-hash'],
      deployment.kubelet.isServing(name),
    ]),
    podNames(3).map(() => [status.updateRevision, true]),
  );
}

const rollingUpdate: Scenario = {
  title: 'deploy/helm: from the last release with OnDelete to rolling updates, with TLS and authentication',
  programs: [...programs, released('bin/etcd')],
  async run() {
    const { deployment } = await startWithTls();
    const { kubelet } = deployment;
    const values = {
      tls: { secretName: 'certificates' },
      auth: await createPassword(),
      image: { tag: 'released' },
      updateStrategy: 'OnDelete',
    };
    await install(values, released('deploy/helm'));
    await deployment.settle(3);
    const members = await deployment.members();
    const upgradeAndWait = (...flags: string[]) =>
      helm('upgrade', 'quorate', CHART, '--reuse-values', '--wait', ...flags);

    check('the upgrade is refused while a member is down, because the old pods cannot wait for it');
    kubelet.failNode('quorate-0');
    await kubelet.markUnready('quorate-0');
    await inNamespace('wait', 'statefulset/quorate', '--for=jsonpath={.status.readyReplicas}=2');
    await assert.rejects(upgrade('image.tag=new,updateStrategy=RollingUpdate'), /a member is down/);
    kubelet.failedNodes.clear();
    await inNamespace(
      'wait',
      'statefulset/quorate',
      '--for=jsonpath={.status.readyReplicas}=3',
      '--timeout=2m',
    );

    check('`helm upgrade --wait` upgrades in place, and returns when the last member is ready');
    await upgradeAndWait('--set=image.tag=new,updateStrategy=RollingUpdate');
    await assertRolledOut(deployment);
    assert.deepEqual(await deployment.members(), members);

    check(
      '`kubectl rollout restart` keeps the quorum while a member is down, and `status` does not report success',
    );
    kubelet.failNode('quorate-0');
    await inNamespace('rollout', 'restart', 'statefulset/quorate');
    await logged('quorate-2', /pre-stop: waiting: the quorum needs this member until quorate-0 is ready/);
    // Longer than the hook waits for a member that is itself unavailable.
    await assert.rejects(rolloutStatus('20s'), /timed out/);
    await deployment.progress();

    check('the rollout finishes when the member is back');
    kubelet.failedNodes.clear();
    await rolloutStatus('2m');
    await assertRolledOut(deployment);

    check('a template that crashes fails the upgrade, reaches one member only, and is rolled back');
    const healthy = await deployment.uids('quorate-0', 'quorate-1');
    kubelet.mayCrash.add('quorate-2');
    await assert.rejects(
      upgradeAndWait('--set=extraArgs={--misspelled}', '--rollback-on-failure', '--timeout=45s'),
      /has been rolled back/,
    );
    await logged('quorate-2', /misspelled/);
    await deployment.settle(3);
    assert.deepEqual(await deployment.uids('quorate-0', 'quorate-1'), healthy);

    check('no pod outlives an uninstallation');
    deployment.beginOutage();
    await helm('uninstall', 'quorate');
    await retry(async () => assert.deepEqual(await listPods(), []));
  },
};

const templated: Scenario = {
  title: 'deploy/helm: rendered and applied, under a ResourceQuota',
  programs,
  async run() {
    const deployment = new Deployment(ROOT);
    await deployment.start();
    await inNamespace(
      'create',
      'quota',
      'all',
      '--hard=requests.cpu=8,limits.cpu=16,requests.memory=8Gi,limits.memory=16Gi',
    );
    await inNamespace('wait', 'quota/all', '--for=jsonpath={.status.used}');
    const values = writeDocuments('values.json', {
      minReadySeconds: 1,
      auth: { secretName: 'root', secretKey: 'word' },
      resources: { limits: { cpu: 2, memory: '1.5Gi' } },
      serviceAccount: { create: true },
      commonLabels: { team: 'storage' },
    });
    const render = (...flags: string[]) => helm('template', 'quorate', CHART, `--values=${values}`, ...flags);
    const apply = async (...flags: string[]): Promise<void> => {
      writeFileSync('all.yaml', await render(...flags));
      await inNamespace('apply', '--filename=all.yaml', '--validate=strict', '--warnings-as-errors');
    };
    const jobsComplete = () =>
      inNamespace('wait', 'jobs', '--all', '--for=condition=Complete', '--timeout=2m');

    check('the hooks succeed before anything else exists, as on the first sync of Argo CD');
    const objects = parseAllDocuments(await render()).map((document) => document.toJS());
    const hooks = objects.filter((one) => one?.metadata.annotations?.['helm.sh/hook']);
    await inNamespace(
      'apply',
      `--filename=${writeDocuments('hooks.json', { apiVersion: 'v1', kind: 'List', items: hooks })}`,
    );
    await jobsComplete();

    check('`helm template | kubectl apply` installs, and `kubectl rollout status` waits for the members');
    await createPassword();
    await apply();
    await rolloutStatus('2m');
    await assertRolledOut(deployment);
    await deployment.settle(3);

    check('it applies again, also with values that change the hook');
    const pods = await deployment.uids(...podNames(3));
    await apply();
    await apply('--set=shrinkTimeoutSeconds=60');
    await jobsComplete();
    assert.deepEqual(await deployment.uids(...podNames(3)), pods);

    check('of two pods that are deleted together, one waits for the return of the other');
    await inNamespace('delete', 'pods', 'quorate-1', 'quorate-2', '--wait=false');
    await logged('quorate-1', /pre-stop: waiting: .* until quorate-2 is ready/);
    await deployment.settle(3);

    check('all pods stop when all are deleted');
    deployment.beginOutage();
    await inNamespace('scale', 'statefulset/quorate', '--replicas=0');
    await retry(async () => assert.deepEqual(await deployment.memberPods(), []));

    check('`helm install --wait` returns when the members are ready');
    await inNamespace('delete', '--filename=all.yaml');
    await helm('install', 'quorate', CHART, `--values=${values}`, '--wait');
    await assertRolledOut(deployment);
    await deployment.settle(3);
  },
};

export const standardTools: readonly Scenario[] = [rollingUpdate, templated];
