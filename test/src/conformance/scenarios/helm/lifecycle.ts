// The life of a release: installation, failures, rollouts, scaling, and the upgrade from the released manifest.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { command, projectRoot } from '../../../harness/process.ts';
import { released } from '../../../harness/tools.ts';
import { check, retry, run, type Scenario, whenOk } from '../scenario.ts';
import { api, listPods, NAMESPACE } from './api.ts';
import { DEPLOYMENT_PROGRAMS, Deployment, helm, inNamespace, podNames } from './deployment.ts';
import {
  allFeatures,
  createPassword,
  deployWithAllFeatures,
  install,
  ROOT,
  startWithTls,
  upgrade,
} from './release.ts';
import { documented, follow } from './runbook.ts';
import { claimDirectory } from './sandbox.ts';

const programs = [...DEPLOYMENT_PROGRAMS, 'helm'];
const DOMAIN = `quorate-peers.${NAMESPACE}.svc`;

async function discardVolume({ kubelet }: Deployment, pod: string): Promise<void> {
  kubelet.failNode(pod);
  await api('DELETE', `persistentvolumeclaims/data-${pod}`);
  await api('DELETE', `pods/${pod}`);
  kubelet.failedNodes.delete(pod);
}

async function loseVolume(deployment: Deployment, pod: string, replicas: number): Promise<void> {
  const idOf = async () => (await deployment.members()).find(({ name }) => name === pod)?.ID;
  const before = await idOf();
  await discardVolume(deployment, pod);
  await deployment.settle(replicas);
  assert.notEqual(await idOf(), before, 'a member that lost its votes needs a new ID');
}

async function moveLeader(deployment: Deployment, to: string): Promise<void> {
  const leader = (await deployment.members()).find(({ name }) => name === to)?.ID as bigint;
  await retry(() =>
    Promise.any(podNames(3).map((pod) => deployment.connect([pod]).maintenance.moveLeader(leader))),
  );
}

const failures: Scenario = {
  title: 'deploy/helm: failures, with TLS, authentication and the archive',
  programs,
  async run() {
    const { deployment, tls } = await startWithTls();
    const { kubelet } = deployment;
    const values = await allFeatures();

    check('install: members are live but not ready while a founder is missing');
    kubelet.failNode('quorate-2');
    await install(values);
    for (const pod of podNames(2)) {
      await whenOk(`http://${pod}.${DOMAIN}:2381/livez`);
      assert.equal((await fetch(`http://${pod}.${DOMAIN}:2381/readyz`)).status, 503);
    }
    kubelet.failedNodes.clear();
    await deployment.settle(3);

    check("clients need a certificate and a login, and a client's certificate does not open the peer port");
    const status = (port: number, path: string, options: object) =>
      new Promise((resolve, reject) => {
        const url = `https://quorate-0.${DOMAIN}:${port}${path}`;
        request(url, options, (response) => resolve(response.resume().statusCode))
          .on('error', reject)
          .end();
      });
    assert.equal(await status(2379, '/version', tls), 200);
    assert.equal(await status(2379, '/v2/keys', tls), 401);
    await assert.rejects(status(2379, '/version', { ca: tls.ca }));
    await assert.rejects(status(2380, '/version', tls));
    await assert.rejects(deployment.connect(podNames(1), { tls }).kv.put('key', ''), /permission denied/);

    check('an upgrade that would switch TLS off is refused');
    await assert.rejects(upgrade('tls.secretName='), /TLS cannot be switched/);

    check('a change of the storage is refused before a scale-down removes members');
    await assert.rejects(upgrade('replicas=1', 'storage.size=20Gi'), /storage cannot be changed/);
    await assert.rejects(upgrade('storage.className=fast'), /storage cannot be changed/);
    assert.equal((await deployment.members()).length, 3);
    await upgrade('storage.size=10240Mi');

    check('all pods killed');
    deployment.beginOutage();
    for (const pod of podNames(3)) kubelet.failNode(pod);
    await inNamespace('delete', 'pods', ...podNames(3), '--wait=false');
    kubelet.failedNodes.clear();
    await deployment.settle(3);

    check('one volume lost');
    await loseVolume(deployment, 'quorate-0', 3);

    check('reinstall on the old volumes');
    const members = await deployment.members();
    deployment.beginOutage();
    await helm('uninstall', 'quorate');
    await retry(async () => assert.deepEqual(await listPods(), []));
    await install(values);
    await deployment.settle(3);
    assert.deepEqual(await deployment.members(), members);

    check('the archive can be replayed');
    await run(command('etcdutl'), ['archive', 'verify', `file://${await claimDirectory('archive')}`]);
  },
};

const rollouts: Scenario = {
  title: 'deploy/helm: rollouts with OnDelete',
  programs,
  async run() {
    const deployment = new Deployment();
    const { kubelet } = deployment;
    await deployment.start();
    await install({ updateStrategy: 'OnDelete' });
    await deployment.settle(3);

    check('a rollout waits for a member that is down, even while Kubernetes reports it ready');
    const before = await deployment.uids('quorate-1', 'quorate-2');
    kubelet.failNode('quorate-0');
    await upgrade('extraArgs={--snapshot-count=5000}');
    await deployment.rolloutSays('waiting for quorate-0 to pass /readyz');
    await kubelet.markUnready('quorate-0');
    await deployment.rolloutSays('waiting for quorate-0 to start');
    await deployment.progress();
    assert.deepEqual(await deployment.uids('quorate-1', 'quorate-2'), before);

    check('it finishes when the member is back');
    kubelet.failedNodes.clear();
    await deployment.settle(3);

    check('a template that crashes reaches one member only, and `helm rollback` repairs it');
    const healthy = await deployment.uids('quorate-0', 'quorate-1');
    kubelet.mayCrash.add('quorate-2');
    await upgrade('extraArgs={--misspelled}');
    await retry(() => assert.match(readFileSync('quorate-2.log', 'utf8'), /misspelled/));
    await deployment.rolloutSays('waiting for quorate-2 to start');
    await helm('rollback', 'quorate');
    await deployment.settle(3);
    assert.deepEqual(await deployment.uids('quorate-0', 'quorate-1'), healthy);
  },
};

const scaling: Scenario = {
  title: 'deploy/helm: scaling, with authentication',
  programs,
  async run() {
    const deployment = new Deployment(ROOT);
    await deployment.start();
    await install({ replicas: 1, auth: await createPassword() });
    await deployment.settle(1);
    for (const replicas of [3, 5, 3]) {
      check(`to ${replicas} members`);
      await upgrade(`replicas=${replicas}`);
      await deployment.settle(replicas);
    }
  },
};

const shrinking: Scenario = {
  title: 'deploy/helm: shrinking to one member, with TLS',
  programs,
  async run() {
    const { deployment } = await startWithTls();
    const { kubelet } = deployment;
    await install({
      tls: { secretName: 'certificates' },
      auth: await createPassword(),
      updateStrategy: 'OnDelete',
    });
    await deployment.settle(3);

    check('nothing is removed while a member that would stay is down');
    const members = await deployment.members();
    kubelet.failNode('quorate-0');
    await assert.rejects(upgrade('replicas=1', 'shrinkTimeoutSeconds=1'), /pre-upgrade hooks failed/);
    assert.deepEqual(await deployment.members(), members);
    kubelet.failedNodes.clear();
    await deployment.settle(3);

    check('the leader and a member that is down are removed');
    await moveLeader(deployment, 'quorate-2');
    kubelet.failNode('quorate-1');
    // Keeps the only member from being restarted for its shorter --initial-cluster, so that writes must continue.
    await inNamespace('scale', 'deployment/quorate-rollout', '--replicas=0');
    await upgrade('replicas=1', 'shrinkTimeoutSeconds=100');
    kubelet.failedNodes.clear();
    await retry(async () => assert.equal((await deployment.memberPods()).length, 1));
    await deployment.progress();
    assert.deepEqual(
      (await deployment.members()).map(({ name }) => name),
      podNames(1),
    );

    check('it grows again on the volumes of the removed members');
    await upgrade('replicas=3');
    await inNamespace('scale', 'deployment/quorate-rollout', '--replicas=1');
    await deployment.settle(3);
    const kept = readdirSync(join(await claimDirectory('data-quorate-2'), 'data'));
    assert.ok(
      kept.some((name) => name.startsWith('member.set-aside')),
      `${kept}`,
    );
  },
};

const pair: Scenario = {
  title: 'deploy/helm: two replicas and a witness, with TLS and authentication',
  programs,
  async run() {
    const { deployment } = await startWithTls();
    const { kubelet } = deployment;
    const settlePair = async (): Promise<void> => {
      await deployment.settle(2);
      for (const pod of podNames(2)) await retry(async () => assert.ok(await deployment.isProtected(pod)));
    };
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } };
    await api('POST', 'persistentvolumeclaims', { metadata: { name: 'witness' }, spec });
    await install({
      replicas: 2,
      witness: { url: 'file:///var/lib/witness' },
      extraVolumes: [{ name: 'witness', persistentVolumeClaim: { claimName: 'witness' } }],
      extraVolumeMounts: [{ name: 'witness', mountPath: '/var/lib/witness' }],
      tls: { secretName: 'certificates' },
      auth: await createPassword(),
    });
    await settlePair();

    check('writes go on while either node is down');
    for (const pod of podNames(2)) {
      kubelet.failNode(pod);
      await deployment.progress();
      kubelet.failedNodes.clear();
      await settlePair();
    }

    check('a rollout keeps the holder running until the other member is back');
    kubelet.failNode('quorate-0');
    await upgrade('extraArgs={--snapshot-count=5000}');
    await retry(() => assert.match(readFileSync('quorate-1.log', 'utf8'), /could not go on alone/));
    await deployment.progress();
    kubelet.failedNodes.clear();
    await settlePair();

    check('it grows to three members, which need the witness before they shrink to two');
    await upgrade('replicas=3', 'witness.url=');
    await deployment.settle(3);
    await assert.rejects(upgrade('replicas=2', 'witness.url=file:///var/lib/witness'), /witness.url first/);
    await upgrade('witness.url=file:///var/lib/witness');
    await deployment.settle(3);
    await upgrade('replicas=2');
    await settlePair();
  },
};

const recovery: Scenario = {
  title: 'deploy/helm: a lost quorum',
  programs,
  async run() {
    const deployment = await deployWithAllFeatures();
    const { kubelet } = deployment;

    check('two members that lose their volumes wait, and name the way out');
    kubelet.failNode('quorate-2');
    // From here on, every acknowledged write is on the survivor.
    await deployment.progress();
    deployment.beginOutage();
    kubelet.failNode('quorate-1');
    for (const pod of ['quorate-1', 'quorate-2']) await discardVolume(deployment, pod);
    await retry(() => assert.match(readFileSync('quorate-1.log', 'utf8'), /etcdutl recover/));

    check('the runbook rebuilds the cluster');
    await follow(kubelet, documented('etcdutl recover'));
    await deployment.settle(3);

    check('Helm still manages the replicas');
    await upgrade('replicas=1');
    await retry(async () => assert.equal((await deployment.members()).length, 1));
  },
};

const restore: Scenario = {
  title: 'deploy/helm: all volumes lost',
  programs,
  async run() {
    const deployment = await deployWithAllFeatures();
    const { kubelet } = deployment;
    const archive = `file://${await claimDirectory('archive')}`;
    const revision = await deployment.pauseWrites();
    await retry(async () => {
      const spans = await run(command('etcdutl'), ['archive', 'list', archive, '--write-out=json']);
      assert.ok(spans.includes(`"lastRevision":${revision}}`), spans);
    });

    check('the members found no empty cluster, and name the way out');
    for (const pod of podNames(3)) {
      kubelet.failNode(pod);
      kubelet.mayCrash.add(pod);
    }
    for (const pod of podNames(3)) await discardVolume(deployment, pod);
    await retry(() => assert.match(readFileSync('quorate-0.log', 'utf8'), /etcdutl archive restore/));

    check('the runbook restores the keys and the users');
    const commands = documented('etcdutl recover').flatMap((one) =>
      one.includes('etcdutl recover') ? documented('archive restore') : one,
    );
    await follow(kubelet, commands);
    kubelet.mayCrash.clear();
    deployment.resumeWrites();
    await deployment.settle(3);

    check('the restored cluster archives, and heals a lost volume');
    await loseVolume(deployment, 'quorate-0', 3);
    assert.match(
      await run(command('etcdutl'), ['archive', 'list', archive, '--write-out=json']),
      /"lastRevision":1\d{9}}/,
    );
  },
};

const frozen: Scenario = {
  title: 'deploy/helm: a frozen leader during a rollout with OnDelete',
  programs,
  async run() {
    const deployment = await deployWithAllFeatures({ updateStrategy: 'OnDelete' });
    await moveLeader(deployment, 'quorate-0');

    check('no other member is stopped before the frozen one is replaced');
    deployment.kubelet.freeze('quorate-0');
    await upgrade('extraArgs={--snapshot-count=5000}');
    await deployment.rolloutSays('waiting for quorate-0 to pass /readyz');
    await deployment.settle(3);
  },
};

const manifest: Scenario = {
  title: 'deploy/kubernetes.yaml over the released one',
  programs: [...DEPLOYMENT_PROGRAMS, released('bin/etcd')],
  async run() {
    const deployment = new Deployment();
    await deployment.start();
    const text = readFileSync(released('deploy/kubernetes.yaml'), 'utf8');
    writeFileSync('released.yaml', text.replace(/image: .*/g, 'image: quorate:released'));
    await inNamespace('apply', '--filename=released.yaml');
    await deployment.settle(3);
    const members = await deployment.members();

    check('it applies without warnings, and replaces the members one by one');
    const file = join(projectRoot, 'deploy/kubernetes.yaml');
    await inNamespace('apply', `--filename=${file}`, '--validate=strict', '--warnings-as-errors');
    await deployment.settle(3);
    assert.deepEqual(await deployment.members(), members);

    check('a member whose volume is lost rejoins');
    assert.ok(existsSync(join(await claimDirectory('data-quorate-1'), 'data/member/wal')));
    await loseVolume(deployment, 'quorate-1', 3);
  },
};

export const helmLifecycle: readonly Scenario[] = [
  failures,
  rollouts,
  frozen,
  scaling,
  shrinking,
  pair,
  recovery,
  restore,
  manifest,
];
