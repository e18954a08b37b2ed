// "Replace Bitnami's chart" in docs/KUBERNETES.md. Go etcd on the forwarded port, and a Secret, stand in for Bitnami's release.
import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdClient } from '@quorate/client';
import { projectRoot } from '../../../harness/process.ts';
import { NEWER_GO_ETCD } from '../../../harness/tools.ts';
import { check, run, type Scenario, start, stop, whenOk } from '../scenario.ts';
import { api } from './api.ts';
import { DEPLOYMENT_PROGRAMS, Deployment, podNames } from './deployment.ts';
import { IMAGE_BIN } from './image.ts';
import { ROOT } from './release.ts';
import { documented, follow } from './runbook.ts';

const FORWARDED_URL = 'http://127.0.0.1:12379';
const APP = { username: 'app', password: 'secret' };
const APP_KEYS = { key: Buffer.from('/app/'), rangeEnd: Buffer.from('/app0') };
const FILL = `etcdctl put /app/color red; etcdctl put /app/color blue
  etcdctl put /app/session open --lease "$(etcdctl lease grant 3600 | cut -d' ' -f2)"
  etcdctl role add app; etcdctl role grant-permission app --prefix read /app/
  etcdctl user add app:secret; etcdctl user grant-role app app
  etcdctl user add root --new-user-password "$1"; etcdctl user grant-role root root; etcdctl auth enable`;

export const bitnami: Scenario = {
  title: "deploy/helm: leaving Bitnami's chart",
  programs: [...DEPLOYMENT_PROGRAMS, 'helm', NEWER_GO_ETCD],
  async run() {
    const deployment = new Deployment(ROOT);
    const { kubelet } = deployment;
    await deployment.start();
    const old = start('bitnami', [
      NEWER_GO_ETCD,
      `--listen-client-urls=${FORWARDED_URL}`,
      `--advertise-client-urls=${FORWARDED_URL}`,
      '--listen-peer-urls=http://127.0.0.1:12380',
    ]);
    await whenOk(`${FORWARDED_URL}/health`);
    const env = { ETCDCTL_ENDPOINTS: FORWARDED_URL, PATH: `${IMAGE_BIN}:${process.env['PATH']}` };
    await run('sh', ['-ec', FILL, '-', ROOT.password], { env });
    await api('POST', 'secrets', {
      metadata: { name: 'etcd' },
      stringData: { 'etcd-root-password': ROOT.password },
    });
    const { kvs } = await new EtcdClient({ endpoints: [FORWARDED_URL], ...APP }).kv.range(APP_KEYS);
    assert.equal(kvs.length, 2);

    check('the guide saves the password and the data');
    await follow(kubelet, documented('kubectl get secret'));
    await stop(old, 'SIGTERM');

    check('it restores the first volume');
    writeFileSync('restore.yaml', documented('PersistentVolumeClaim').join('\n'));
    await follow(kubelet, documented('kubectl cp'));

    check('it installs the chart, and the other members join');
    symlinkSync(join(projectRoot, 'deploy'), 'deploy');
    await follow(kubelet, documented('auth.secretName='));
    await deployment.settle(3);

    check('every member has the keys with their revisions and leases, the passwords and the permissions');
    for (const pod of podNames(3)) {
      const app = deployment.connect([pod], APP);
      assert.deepEqual((await app.kv.range(APP_KEYS)).kvs, kvs);
      await assert.rejects(app.kv.put('/app/color', 'green'), /permission denied/);
      await assert.rejects(deployment.connect([pod], {}).kv.range(APP_KEYS), /user name is empty/);
    }
  },
};
