// The values and uses that people expect of any chart. No cluster is involved.
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { check, type Scenario, writeDocuments } from '../scenario.ts';
import { CHART, helm } from './deployment.ts';

type Strings = Readonly<Record<string, string>>;

interface Metadata {
  readonly name: string;
  readonly labels: Strings;
  readonly annotations?: Strings;
}

interface Rendered {
  readonly kind: string;
  readonly metadata: Metadata;
  readonly spec?: {
    readonly template?: {
      readonly metadata: Metadata;
      readonly spec: {
        readonly securityContext: Readonly<Record<string, unknown>>;
        readonly containers: readonly [Readonly<Record<string, unknown>>];
        readonly [field: string]: unknown;
      };
    };
    readonly [field: string]: unknown;
  };
}

async function render(values: object, chart = CHART, ...flags: string[]): Promise<Rendered[]> {
  const text = await helm(
    'template',
    'shop',
    chart,
    `--values=${writeDocuments('values.json', values)}`,
    ...flags,
  );
  return parseAllDocuments(text, { version: '1.1' }).flatMap((document) => document.toJS() ?? []);
}

const podsOf = (objects: readonly Rendered[]) => objects.flatMap(({ spec }) => spec?.template ?? []);
const setsOf = (objects: readonly Rendered[]) => objects.filter(({ kind }) => kind === 'StatefulSet');

async function memberOf(values: object) {
  const [pod] = podsOf(setsOf(await render(values)));
  assert.ok(pod);
  return { ...pod, container: pod.spec.containers[0] };
}

/** Renders every kind of object. */
const EVERYTHING = {
  updateStrategy: 'OnDelete',
  tls: { issuerRef: { name: 'ca' } },
  monitoring: { enabled: true },
  serviceAccount: { create: true },
};

export const conventions: Scenario = {
  title: 'deploy/helm: conventions',
  programs: ['helm'],
  async run() {
    check('the overrides name every object');
    for (const [values, name] of [
      [{ nameOverride: 'db' }, 'shop-db'],
      [{ fullnameOverride: 'store' }, 'store'],
    ] as const) {
      for (const { metadata } of await render({ ...EVERYTHING, ...values }))
        assert.ok(metadata.name.startsWith(name), metadata.name);
    }

    check('as a subchart, also twice, it shares no name or selector with its parent');
    await helm('create', 'shop');
    cpSync(CHART, 'shop/charts/quorate', { recursive: true });
    const dependency = { name: 'quorate', version: '*' };
    const dependencies = [
      { ...dependency, condition: 'quorate.enabled' },
      { ...dependency, alias: 'locks' },
    ];
    writeFileSync(
      'shop/Chart.yaml',
      JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }),
    );
    const family = await render({ global: { region: 'a' }, quorate: EVERYTHING }, 'shop');
    assert.deepEqual(
      setsOf(family)
        .map(({ metadata }) => metadata.name)
        .sort(),
      ['shop-locks', 'shop-quorate'],
    );
    const ids = family.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
    const selectors = podsOf(family).map(({ metadata }) => metadata.labels['app.kubernetes.io/name']);
    for (const names of [ids, selectors]) assert.deepEqual([...new Set(names)], names);
    assert.equal(setsOf(await render({ quorate: { enabled: false } }, 'shop')).length, 1);

    check('common labels and annotations reach every object and pod, and cannot break a selector');
    const common = { team: 'no', 'app.kubernetes.io/name': 'other' };
    const labelled = await render({
      ...EVERYTHING,
      commonLabels: common,
      podLabels: common,
      commonAnnotations: { note: 'a: b' },
    });
    for (const { metadata } of [...labelled, ...podsOf(labelled)]) {
      assert.deepEqual([metadata.labels['team'], metadata.annotations?.['note']], ['no', 'a: b']);
      assert.match(metadata.labels['app.kubernetes.io/name'] ?? '', /^shop/);
    }

    check('OpenShift assigns the IDs of every pod, unless a value says otherwise');
    const userIds = async (values: object, ...flags: string[]) =>
      podsOf(await render({ ...EVERYTHING, ...values }, CHART, ...flags)).map(
        ({ spec: { securityContext: ids } }) => [ids['runAsUser'], ids['runAsGroup'], ids['fsGroup']].join(),
      );
    const onOpenShift = '--api-versions=security.openshift.io/v1';
    assert.deepEqual(await userIds({}, onOpenShift), Array(3).fill(',,'));
    assert.deepEqual(await userIds({ openshift: true }), Array(3).fill(',,'));
    assert.deepEqual(
      await userIds({ openshift: false, podSecurityContext: { runAsUser: 7, fsGroup: null } }, onOpenShift),
      Array(3).fill('7,1000,'),
    );

    check('the heap gets half of a memory limit in any notation, unless NODE_OPTIONS is given');
    const nodeOptions = async (memory: unknown, extraEnv: object[] = []) => {
      const { container } = await memberOf({ resources: { limits: { memory } }, extraEnv });
      return (container['env'] as Strings[]).flatMap(({ name, value }) =>
        name === 'NODE_OPTIONS' ? value : [],
      );
    };
    for (const memory of ['1.5Gi', '1572864Ki', '1.610612736G', '1610612736e0', '1610612736000m', 1610612736])
      assert.deepEqual(await nodeOptions(memory), ['--max-old-space-size=768'], `${memory}`);
    assert.deepEqual(await nodeOptions(null), []);
    assert.deepEqual(await nodeOptions('2Gi', [{ name: 'NODE_OPTIONS', value: '--a' }]), ['--a']);

    check('the account, the Service, and extra variables and volumes are passed on');
    const [volume, mount, source] = [
      { name: 'a', emptyDir: {} },
      { name: 'a', mountPath: '/a' },
      { configMapRef: { name: 'a' } },
    ];
    const { spec, container } = await memberOf({
      serviceAccount: { name: 'backup' },
      archive: { url: 's3://bucket' },
      extraVolumes: [volume],
      extraVolumeMounts: [mount],
      extraEnvFrom: [source],
    });
    assert.deepEqual(
      [spec['serviceAccountName'], spec['volumes'], container['envFrom']],
      ['backup', [volume], [source]],
    );
    assert.deepEqual((container['volumeMounts'] as object[]).at(-1), mount);
    const exposed = await render({ service: { type: 'NodePort', port: 80, nodePort: 30080 } });
    const service = exposed.find(
      ({ kind, metadata }) => kind === 'Service' && metadata.name === 'shop',
    )?.spec;
    assert.deepEqual(
      [service?.['type'], service?.['ports']],
      ['NodePort', [{ name: 'client', port: 80, targetPort: 2379, nodePort: 30080 }]],
    );

    check('values that `--reuse-values` carries over from 0.3 give the same objects as the defaults');
    const added = [
      'enabled',
      'toolResources',
      'podSecurityContext',
      'securityContext',
      'openshift',
      'serviceAccount',
      'updateStrategy',
      'quorumWaitSeconds',
    ];
    assert.deepEqual(await render(Object.fromEntries(added.map((key) => [key, null]))), await render({}));
  },
};
