// kube-apiserver on three members, of which one is sick. It uses etcd's Go client with all endpoints.
import assert from 'node:assert/strict';
import { FaultyCluster } from '../../../faults/faulty-cluster.ts';
import { API_URL, KUBERNETES_PROGRAMS, startApiServerOn } from '../control-plane.ts';
import { check, retry, type Scenario, whenOk } from '../scenario.ts';
import { hangDisk, partition } from './incidents.ts';

const CONFIG_MAPS = `${API_URL}/api/v1/namespaces/default/configmaps`;
const OBJECTS = 12;

async function request(url: string, body?: object): Promise<string> {
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  };
  const response = await fetch(url, body === undefined ? {} : post);
  const text = await response.text();
  assert.ok(response.ok, `${url}: ${response.status} ${text}`);
  return text;
}

/** No request is repeated, except for the list from the API server's cache, which shows that its watch goes on. */
async function assertServed(prefix: string): Promise<void> {
  await request(CONFIG_MAPS);
  for (let at = 0; at < OBJECTS; at++) {
    await request(CONFIG_MAPS, { metadata: { name: `${prefix}-${at}` } });
    await request(`${CONFIG_MAPS}/${prefix}-${at}`);
  }
  const last = `"${prefix}-${OBJECTS - 1}"`;
  await retry(async () =>
    assert.ok((await request(`${CONFIG_MAPS}?resourceVersion=0`)).includes(last), last),
  );
}

export const apiServerIncidents: Scenario = {
  title: 'kube-apiserver and sick members',
  programs: [...KUBERNETES_PROGRAMS, 'strace'],
  async run() {
    const faulty = new FaultyCluster();
    await faulty.create();
    await startApiServerOn(faulty.members.map(({ clientURL }) => clientURL));
    await whenOk(`${API_URL}/api/v1/namespaces/default`);

    // The API server's watch is on one of them, and it does not say on which.
    for (const member of faulty.members) {
      check(`it serves every request, and its cache follows, while ${member.name} is cut off`);
      const heal = await partition(faulty, member);
      await assertServed(`partitioned-${member.name}`);
      await heal();
    }

    check("it serves every request, and its cache follows, while the leader's disk hangs");
    const repair = await hangDisk(faulty, await faulty.cluster.leader());
    await assertServed('hung');
    await repair();
  },
};
