// Compares the decoder of `etcdctl get --decode` and of the console with kube-apiserver and kubectl.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { EtcdClient } from '@quorate/client';
import * as fc from 'fast-check';
import {
  assertDecodes,
  RECORDING,
  type StoredObject,
  writeRecording,
} from '../../console/kubernetes-objects.ts';
import { programOf } from '../../harness/cluster.ts';
import { projectRoot } from '../../harness/process.ts';
import { API_URL, KUBERNETES_PROGRAMS, kubectl, request, startApiServerOn } from './control-plane.ts';
import { check, retry, type Scenario, start, whenOk } from './scenario.ts';

const MEMBER_URL = 'http://127.0.0.1:2379';
const MANIFEST = [
  '--namespace=shop',
  `--filename=${join(projectRoot, 'test/testdata/kubernetes-objects.yaml')}`,
];

/** Strings that YAML has to quote, escape or wrap. */
async function awkwardStrings(): Promise<Record<string, string>> {
  const pieces = [
    ...' \n\t:#-\'"\\{*01._eé😀\x1b',
    '  ',
    'no',
    '0x',
    '2024-01-02',
    'some words '.repeat(4),
    'x'.repeat(70),
  ];
  const strings = await fc.sample(fc.string({ unit: fc.constantFrom(...pieces) }), {
    seed: 1,
    numRuns: 1000,
  });
  return Object.fromEntries(
    strings.map((text, index) => [`${'k'.repeat(index % 100 ? 1 : 130)}${index}`, text]),
  );
}

interface Listed {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly resourceVersion: string };
}

async function readObject(client: EtcdClient, { apiVersion, kind, metadata }: Listed): Promise<StoredObject> {
  const revision = Number(metadata.resourceVersion);
  const { key, value } = (await client.kv.getPrefix('/registry/')).find((kv) => kv.modRevision === revision)!;
  const group = `${API_URL}/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}`;
  const { resources }: { resources: { kind: string; name: string }[] } = JSON.parse(await whenOk(group));
  const path = `${resources.find((resource) => resource.kind === kind)!.name}/${metadata.name}`;
  return {
    kind,
    key: Buffer.from(key).toString(),
    value: Buffer.from(value).toString('latin1'),
    revision,
    json: await whenOk(`${group}/${metadata.namespace ? 'namespaces/shop/' : ''}${path}`),
    yaml: await kubectl('get', path, '--namespace=shop', '--output=yaml'),
  };
}

export const kubernetesObjects: Scenario = {
  title: 'Kubernetes objects',
  programs: KUBERNETES_PROGRAMS,
  async run() {
    check('the API server stores objects of many kinds');
    start('etcd', programOf('ours'));
    await whenOk(`${MEMBER_URL}/health`);
    await startApiServerOn([MEMBER_URL]);
    // The custom resource is refused until its definition is established.
    await retry(() => kubectl('apply', '--validate=false', ...MANIFEST));
    // A new claim is stored without its phase, which the API server adds as a default when it reads. An update stores it.
    await kubectl('label', '--namespace=shop', 'persistentvolumeclaim/web', 'updated=yes');
    await request('POST', '/api/v1/namespaces/shop/configmaps', {
      metadata: { name: 'strings' },
      data: await awkwardStrings(),
    });
    const listed: Listed[] = [
      ...JSON.parse(await kubectl('get', '--output=json', ...MANIFEST)).items,
      await request('GET', '/api/v1/namespaces/shop/configmaps/strings'),
      await request('GET', '/apis/apiregistration.k8s.io/v1/apiservices/v1.apps'),
    ];
    const client = new EtcdClient({ endpoints: [MEMBER_URL] });
    const objects: StoredObject[] = [];
    // A definition is stored as v1beta1, which the API server no longer serves.
    for (const object of listed)
      if (object.kind !== 'CustomResourceDefinition') objects.push(await readObject(client, object));
    assert.ok(new Set(objects.map(({ kind }) => kind)).size >= 30);
    if (!existsSync(RECORDING)) writeRecording(objects);

    check("each decodes to the API server's JSON, and to the text that kubectl prints");
    for (const object of objects) assertDecodes(object);
  },
};
