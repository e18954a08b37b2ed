// A release must keep its name, because another name means other volumes and so an empty cluster. No pod runs here.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { unpack } from '../../../stored-data/fixtures.ts';
import { kubectl, startControlPlane } from '../control-plane.ts';
import { check, retry, type Scenario, start } from '../scenario.ts';
import { api, listNames, NAMESPACE } from './api.ts';
import { CHART, DEPLOYMENT_PROGRAMS, helm } from './deployment.ts';
import { writeParent } from './release.ts';

/** What an earlier chart installed keeps its names and claims through all later upgrades. */
function chartOf(release: string): string {
  mkdirSync(release, { recursive: true });
  unpack(release, release, 'helm');
  return resolve(release, 'helm');
}

/** @returns the names of all StatefulSets afterwards */
async function deploy(release: string, chart: string, ...flags: string[]): Promise<string[]> {
  await helm('upgrade', '--install', '--no-hooks', release, chart, ...flags);
  return listNames('statefulsets');
}

export const names: Scenario = {
  title: 'deploy/helm: names across upgrades',
  programs: [...DEPLOYMENT_PROGRAMS, 'helm'],
  async run() {
    await startControlPlane();
    const flags = ['--kubeconfig=super-admin.conf', '--leader-elect=false', '--secure-port=0'];
    start('kube-controller-manager', ['kube-controller-manager', ...flags, '--controllers=statefulset']);
    await kubectl('create', 'namespace', NAMESPACE);

    check('a subchart that 0.3 installed keeps its name in every later upgrade');
    writeParent(chartOf('0.3'), 'quorate');
    assert.deepEqual(await deploy('shop', 'parent'), ['shop']);
    writeParent(chartOf('0.4'), 'quorate');
    assert.deepEqual(await deploy('shop', 'parent'), ['shop']);
    writeParent(CHART, 'quorate');
    assert.deepEqual(await deploy('shop', 'parent'), ['shop']);
    writeParent(CHART, 'quorate', 'locks');
    assert.deepEqual(await deploy('shop', 'parent'), ['shop', 'shop-locks']);

    check('a reinstallation finds its volumes');
    for (const name of ['shop', 'shop-locks'])
      await retry(() => api('GET', `persistentvolumeclaims/data-${name}-0`));
    await helm('uninstall', 'shop');
    assert.deepEqual(await deploy('shop', 'parent'), ['shop', 'shop-locks']);

    check('an upgrade that would rename a subchart is refused');
    await assert.rejects(deploy('shop', 'parent', '--set=locks.nameOverride=db'), /Override=shop-locks\b/);
    await helm('uninstall', 'shop');

    check('an upgrade that would rename a release is refused, and the advice works');
    assert.deepEqual(await deploy('db', chartOf('0.3')), ['db']);
    await assert.rejects(deploy('db', CHART, '--set=nameOverride=etcd'), /fullnameOverride=db\b/);
    assert.deepEqual(await deploy('db', CHART, '--set=nameOverride=etcd,fullnameOverride=db'), ['db']);

    check('so is one that forgets the override, and other releases do not matter');
    assert.deepEqual(await deploy('other', CHART, '--set=fullnameOverride=store'), ['db', 'store']);
    await assert.rejects(deploy('other', CHART, '--reset-values'), /fullnameOverride=store\b/);

    check("the claim template of 0.5 can be upgraded, and the new one has the API server's type fields");
    for (const isServerSide of [true, false]) {
      const name = `claims-${isServerSide}`;
      for (const chart of [chartOf('0.5'), CHART]) await deploy(name, chart, `--server-side=${isServerSide}`);
      const rendered = parseAllDocuments(await helm('get', 'manifest', name)).map((document) =>
        document.toJS(),
      );
      const sets = [
        rendered.find(({ kind }) => kind === 'StatefulSet'),
        await api('GET', `statefulsets/${name}`),
      ];
      for (const { apiVersion, kind } of sets.map(({ spec }) => spec.volumeClaimTemplates[0]))
        assert.deepEqual([apiVersion, kind], ['v1', 'PersistentVolumeClaim']);
    }
  },
};
