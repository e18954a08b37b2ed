// What the chart renders, and which values it refuses. No cluster is involved.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { projectRoot } from '../../../harness/process.ts';
import { check, run, type Scenario, writeDocuments } from '../scenario.ts';
import { CHART, helm } from './deployment.ts';

/** Returns a function that reads a dotted path in the rendered object of a kind, optionally named as `Kind/name`. */
async function render(values: object, release = 'db'): Promise<(object: string, path: string) => unknown> {
  const text = await helm('template', release, CHART, `--values=${writeDocuments('values.json', values)}`);
  // Kubernetes reads YAML 1.1, in which an unquoted `no` is a boolean.
  const objects = parseAllDocuments(text, { version: '1.1' }).map((document) => document.toJS());
  return (object, path) => {
    const found = objects.find((one) => [one?.kind, `${one?.kind}/${one?.metadata.name}`].includes(object));
    return path.split('.').reduce((value, key) => value?.[key], found);
  };
}

const MEMBER = 'spec.template.spec.containers.0';

const REFUSED: readonly (readonly [values: object, message: RegExp])[] = [
  [{ replicas: 2 }, /replicas=2 needs witness.url/],
  [{ replicas: 4, witness: { url: 's3://b', secretName: 'a' } }, /replicas/],
  [{ witness: { url: '/mnt/witness' } }, /url/],
  [{ witness: { url: 's3://b' } }, /witness.url needs credentials/],
  [{ witness: { secretName: 'a' } }, /witness.secretName needs/],
  [
    { witness: { url: 's3://b/w', secretName: 'a' }, archive: { url: 's3://b/a', secretName: 'b' } },
    /must equal/,
  ],
  [{ replicas: 0 }, /replicas/],
  [{ replicaCount: 3 }, /replicaCount/],
  [{ tls: { enabled: true } }, /enabled/],
  [{ tls: { secretName: 'a', issuerRef: { name: 'b' } } }, /not both/],
  [{ tls: { issuerRef: { kind: 'Issuer' } } }, /name/],
  [{ image: { tag: 'a"\n' } }, /tag/],
  [{ extraHosts: ['a,*'] }, /extraHosts/],
  [{ extraArgs: ['--force-new-cluster'] }, /force-new-cluster/],
  [{ archive: { url: 'file:///tmp', secretName: 'a' } }, /url/],
  [{ archive: { url: 's3://bucket' } }, /secretName/],
  [{ archive: { claimName: 'a', recipients: ['AGE-SECRET-KEY-1'] } }, /recipients/],
  [{ resources: { limits: { memory: '1.5GB' } } }, /memory/],
  [{ toolResources: { limits: { memory: 1e6 } } }, /toolResources.requests.memory/],
  [{ extraEnv: [{ name: 'POD', value: 'a' }] }, /cannot set POD/],
  ...['/a/=5MB', '/a/=0keys', '/a,b/=1B', '=1B'].map(
    (item) => [{ prefixQuota: [item] }, /prefixQuota/] as const,
  ),
  [{ prefixQuota: ['/a/b/=1keys', '/a/=1MiB'] }, /overlap/],
  [{ prefixQuota: ['/a/=1GiB', '/a/=1MiB'] }, /overlap/],
  [{ prefixQuotaMode: 'log' }, /prefixQuotaMode/],
  [{ updateStrategy: 'Recreate' }, /updateStrategy/],
  [{ fullnameOverride: 'a.b' }, /host name/],
  [{ resources: { limits: { memory: '512Mi' } } }, /requests.memory \(1Gi\) exceeds/],
  [{ resources: { requests: { memory: '5G' } } }, /requests.memory \(5G\) exceeds/],
  [{ resources: { requests: { memory: 'lots' } } }, /requests\/memory/],
  [{ image: { repository: 'registry:5000/quorate:0.3' } }, /image.tag/],
  [{ extraArgs: ['--snapshot-count 5'] }, /--name=value/],
  [{ extraArgs: ['--join=http://a:2379'] }, /--join=/],
  [{ extraArgs: ['--discovery-srv=example.com'] }, /--discovery-srv/],
  [{ extraArgs: ['--config-file=/etcd.yaml'] }, /--config-file/],
  [{ archive: { claimName: 'a', retention: null } }, /missing property 'retention'/],
  ...['tls', 'auth', 'archive', 'monitoring', 'networkPolicy'].map(
    (section) => [{ [section]: null }, new RegExp(`missing property '${section}'`)] as const,
  ),
];

export const chart: Scenario = {
  title: 'deploy/helm: values',
  programs: ['helm', 'promtool'],
  async run() {
    check("it passes `helm lint`, has the package's version, and the generated files are current");
    await helm('lint', '--strict', CHART);
    const { version } = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8'));
    const metadata = parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'));
    assert.deepEqual([metadata.version, metadata.appVersion], [version, version]);
    await run(process.execPath, [join(projectRoot, 'scripts/build/generate-deploy.mjs'), '--check']);

    check('bad values are refused by name');
    for (const [values, message] of REFUSED) await assert.rejects(render(values), message);
    await assert.rejects(render({}, 'a.b'), /release name/);

    check('a name that is left blank enables nothing');
    const blank = await render({
      tls: { secretName: null, issuerRef: null },
      auth: { secretName: null },
      archive: { url: null, secretName: null, claimName: null, recipients: null },
      witness: { url: null, secretName: null },
    });
    assert.deepEqual(blank('StatefulSet', 'spec'), (await render({}))('StatefulSet', 'spec'));

    check('valid values are accepted');
    await render({
      image: { repository: 'registry:5000/quorate' },
      resources: { requests: { memory: '4G' } },
      extraArgs: ['--join-timeout=1m', '--enable-pprof'],
      archive: { claimName: 'a', retention: 0 },
    });

    check('a witness becomes a flag and a Secret, and one of two pods may be evicted');
    const pair = await render({ replicas: 2, witness: { url: 's3://b/$(POD)?region=a', secretName: '010' } });
    assert.equal(
      (pair('StatefulSet', `${MEMBER}.command`) as string[]).at(-1),
      '--witness-url=s3://b/$$(POD)?region=a',
    );
    assert.deepEqual(pair('StatefulSet', `${MEMBER}.envFrom`), [{ secretRef: { name: '010' } }]);
    assert.equal(pair('PodDisruptionBudget', 'spec.maxUnavailable'), 1);

    check('prefix quotas become flags');
    const limited = await render(
      { prefixQuota: ['/a: $(POD)/=1.5GiB', '/a: $(POD)/=5keys'], prefixQuotaMode: 'warn' },
      'q',
    );
    assert.deepEqual((limited('StatefulSet/q', `${MEMBER}.command`) as string[]).slice(-2), [
      '--prefix-quota=/a: $$(POD)/=1.5GiB,/a: $$(POD)/=5keys',
      '--prefix-quota-mode=warn',
    ]);

    check("users' text stays text");
    const text = 'a: "b" #{{ .Release.Name }}\n- $(POD) \\';
    const labels = { on: 'no', note: text };
    const named = await render(
      {
        extraArgs: [`--initial-cluster-token=${text}`],
        archive: { url: 's3://b/$(POD)?endpoint=http://s3:80&region=a', secretName: '010' },
        podAnnotations: labels,
        nodeSelector: labels,
        resources: { limits: { memory: '1500Mi' } },
      },
      'no',
    );
    assert.deepEqual((named('StatefulSet/no', `${MEMBER}.command`) as string[]).slice(-3), [
      '--archive-url=s3://b/$$(POD)?endpoint=http://s3:80&region=a',
      '--archive-retention=72h',
      '--initial-cluster-token=a: "b" #{{ .Release.Name }}\n- $$(POD) \\',
    ]);
    assert.equal(named('StatefulSet', `${MEMBER}.envFrom.0.secretRef.name`), '010');
    assert.equal(named('StatefulSet', `${MEMBER}.env.3.value`), '--max-old-space-size=750');
    assert.deepEqual(named('StatefulSet', 'spec.template.metadata.annotations'), labels);
    assert.deepEqual(named('Job', 'spec.template.spec.nodeSelector'), labels);

    check("cert-manager's certificate names the pods and the Service, and is the one that is mounted");
    const read = await render({
      tls: { issuerRef: { name: 'ca' } },
      extraHosts: ['db.example.com', '192.0.2.7'],
      monitoring: { enabled: true },
    });
    for (const host of ['*.db-peers.store.svc', 'db', 'db.store.svc.cluster.local', 'db.example.com'])
      assert.ok((read('Certificate', 'spec.dnsNames') as string[]).includes(host), host);
    assert.deepEqual(read('Certificate', 'spec.ipAddresses'), ['127.0.0.1', '192.0.2.7']);
    for (const kind of ['StatefulSet', 'Job'])
      assert.equal(
        read(kind, 'spec.template.spec.volumes.0.secret.secretName'),
        read('Certificate', 'spec.secretName'),
      );

    check("the ServiceMonitor selects the members, and the alerts select only this release's job");
    const selector = { 'app.kubernetes.io/name': 'db-peers' };
    assert.deepEqual(read('ServiceMonitor', 'spec.selector.matchLabels'), selector);
    const serviceLabels = read('Service/db-peers', 'metadata.labels') as object;
    assert.deepEqual({ ...serviceLabels, ...selector }, serviceLabels);
    assert.equal(
      read('ServiceMonitor', 'spec.endpoints.0.port'),
      read('Service/db-peers', 'spec.ports.1.name'),
    );
    const job = read('ServiceMonitor', 'spec.endpoints.0.relabelings.0.replacement');
    const rules = read('PrometheusRule', 'spec') as { groups: [{ rules: { expr: string }[] }] };
    await run('promtool', ['check', 'rules', writeDocuments('rules.yaml', rules)]);
    for (const { expr } of rules.groups[0].rules)
      assert.ok(expr.includes(`job="${job}"`) && !expr.includes('job=~'), expr);
  },
};
