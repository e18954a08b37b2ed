// kube-apiserver on two members and a witness, while each member is killed in turn.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { sleep, TestCluster } from '../../harness/cluster.ts';
import { API_URL, KUBERNETES_PROGRAMS, request, startApiServerOn } from './control-plane.ts';
import { check, retry, type Scenario, whenOk } from './scenario.ts';

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps';
const WRITERS = 4;
const WRITES_PER_STEP = 40;
const WRITE_INTERVAL_MS = 20;

export const kubernetesPair: Scenario = {
  title: 'Kubernetes on two members and a witness',
  programs: KUBERNETES_PROGRAMS,
  async run() {
    mkdirSync('witness');
    const args = [`--witness-url=file://${resolve('witness')}`];
    const cluster = await TestCluster.start({ kinds: ['ours', 'ours'], args });
    await startApiServerOn(cluster.members.map(({ clientURL }) => clientURL));
    await whenOk(`${API_URL}/api/v1/namespaces/default`);

    const acknowledged: string[] = [];
    let [serial, isWriting] = [0, true];
    const writers = Array.from({ length: WRITERS }, async () => {
      for (; isWriting; await sleep(WRITE_INTERVAL_MS)) {
        const metadata = { name: `object-${serial++}` };
        // A request on the killed member's connection may fail.
        await request('POST', CONFIG_MAPS, { metadata }).then(
          () => acknowledged.push(metadata.name),
          () => {},
        );
      }
    });
    const progress = async (): Promise<void> => {
      const wanted = acknowledged.length + WRITES_PER_STEP;
      await retry(() => assert.ok(acknowledged.length >= wanted, 'writes are not acknowledged'));
    };
    const assertListed = async (query: string, names: readonly string[]): Promise<void> => {
      const { items = [] } = await request('GET', CONFIG_MAPS + query);
      const listed = new Set(items.map(({ metadata }) => metadata.name));
      assert.deepEqual(
        names.filter((name) => !listed.has(name)),
        [],
      );
    };

    const leader = await cluster.leader();
    for (const victim of [leader, ...cluster.members.filter((member) => member !== leader)]) {
      check(`writes go on after ${victim.name} is killed, none is lost, and the watch cache follows`);
      for (const { clientURL } of cluster.members)
        await retry(async () => assert.match(await whenOk(`${clientURL}/metrics`), /state="protected"\} 1/));
      await progress();
      await victim.end('SIGKILL');
      await progress();
      const names = [...acknowledged];
      await assertListed('', names);
      await retry(() => assertListed('?resourceVersion=0', names));
      await whenOk(`${API_URL}/readyz`);
      cluster.startMember(victim, 'existing');
    }

    check('both members have the same data afterwards');
    isWriting = false;
    await Promise.all(writers);
    await cluster.healthy();
    await assertListed('', acknowledged);
    await cluster.equalHashes();
  },
};
