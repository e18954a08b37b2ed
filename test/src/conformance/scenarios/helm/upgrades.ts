// Upgrades from the chart and members of the last release, in each way that the chart can be installed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { LAST_RELEASE, released } from '../../../harness/tools.ts';
import { check, type Scenario, writeDocuments } from '../scenario.ts';
import { CHART, DEPLOYMENT_PROGRAMS, Deployment, helm, inNamespace } from './deployment.ts';
import { allFeatures, createPassword, ROOT, startWithTls, writeParent } from './release.ts';

const KINDS = 'statefulsets,services,pvc,pdb,networkpolicies,serviceaccounts,roles,rolebindings';

/** An object that was deleted and created again has another UID. */
const objects = (): Promise<string> =>
  inNamespace('get', KINDS, '--output=custom-columns=KIND:kind,NAME:metadata.name,UID:metadata.uid');

/** Each takes Helm's arguments for a release, a chart and values. */
const TOOLS = {
  'helm upgrade': (...args: string[]) => helm('upgrade', '--install', '--reuse-values', ...args),
  'helm template': async (...args: string[]) => {
    writeFileSync('all.yaml', await helm('template', ...args));
    await inNamespace('apply', '--filename=all.yaml', '--validate=strict', '--warnings-as-errors');
    await inNamespace('wait', 'jobs', '--all', '--for=condition=Complete', '--timeout=2m');
  },
};

interface Layout {
  readonly deployment: Deployment;
  helmArguments(chart: string, tag: string): string[];
}

const valuesFlag = (values: object): string => `--values=${writeDocuments('values.json', values)}`;

const LAYOUTS: Record<string, () => Promise<Layout>> = {
  'standalone, with TLS and the archive': async () => {
    const { deployment } = await startWithTls();
    const values = { minReadySeconds: 1, ...(await allFeatures()) };
    return {
      deployment,
      helmArguments: (chart, tag) => ['quorate', chart, valuesFlag({ ...values, image: { tag } })],
    };
  },
  'as a subchart': async () => {
    const deployment = new Deployment(ROOT, 'shop-quorate');
    await deployment.start();
    const values = { minReadySeconds: 1, auth: await createPassword() };
    return {
      deployment,
      helmArguments(chart, tag) {
        writeParent(chart, 'quorate');
        return ['shop', 'parent', valuesFlag({ quorate: { ...values, image: { tag } } })];
      },
    };
  },
};

export const upgrades: readonly Scenario[] = Object.entries(TOOLS).flatMap(([tool, apply]) =>
  Object.entries(LAYOUTS).map(([layout, start]) => ({
    title: `deploy/helm: from ${LAST_RELEASE} under ${tool}, ${layout}`,
    programs: [...DEPLOYMENT_PROGRAMS, 'helm', released('bin/etcd')],
    async run() {
      const { deployment, helmArguments } = await start();
      await apply(...helmArguments(released('deploy/helm'), 'released'));
      await deployment.settle(3);
      const [before, members] = [await objects(), await deployment.members()];

      check('no object is renamed or replaced');
      await apply(...helmArguments(CHART, 'new'));
      assert.equal(await objects(), before);

      check('the same members run the new image, with every acknowledged write');
      await deployment.settle(3);
      for (const { spec } of await deployment.memberPods())
        assert.equal(spec.containers[0].image, 'quorate:new');
      assert.deepEqual(await deployment.members(), members);
    },
  })),
);
