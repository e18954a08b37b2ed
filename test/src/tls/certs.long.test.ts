// etcdutl certs: Quorate and Go members run on the flags that it prints, and pick up a renewal.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { eventually, programOf, TestCluster } from '../harness/cluster.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { missing } from '../harness/tools.ts';

const run = async (name: 'etcdctl' | 'etcdutl', ...args: string[]) =>
  (await promisify(execFile)(process.execPath, [command(name), ...args])).stdout;

for (const kind of ['go', 'newer-go'] as const) {
  test(`the certificates serve a cluster with a ${kind} member`, {
    skip: missing(...programOf(kind)),
  }, async (t) => {
    const [directory, cluster] = [temporaryDirectory(), new TestCluster([])];
    t.after(() => cluster.dispose().then(directory.dispose));
    const dir = `--dir=${directory.path}`;
    const output = await run(
      'etcdutl',
      'certs',
      dir,
      '--member=m1=a.test,127.0.0.1',
      '--member=m2=b.test',
      '--client=u',
    );
    const [m1, m2, client] = output
      .split(/^Issued.*/m)
      .slice(1)
      .map((part) => part.match(/(?<= )(--|\/|etcd-)\S+(?! off)(?=\s)/g)!);
    const members = [await cluster.make('ours'), await cluster.make(kind)];
    for (const member of members) member.peerScheme = 'https';
    const urls = members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
    for (const [at, flags] of [m1!, m2!].entries()) {
      const listen = [`--listen-client-urls=${urls[at]}`, `--advertise-client-urls=${urls[at]}`];
      cluster.startMember(members[at]!, 'new', members, [...flags, ...listen]);
    }
    for (const url of urls) {
      await eventually(`a put at ${url}`, 60_000, () =>
        run('etcdctl', `--endpoints=${url}`, ...client!, 'put', 'k', 'v'),
      );
    }

    await run('etcdutl', 'certs', dir, '--days=900');
    const [ca, cert, key] = ['ca.crt', 'u.crt', 'u.key'].map((name) =>
      readFileSync(join(directory.path, name)),
    );
    for (const { clientPort: port } of members) {
      const socket = connect({ host: '127.0.0.1', port, ca, cert, key });
      await once(socket, 'secureConnect');
      const { valid_to: expiry } = socket.getPeerCertificate();
      socket.destroy();
      assert.ok(Date.parse(expiry) > Date.now() + 800 * 86_400_000);
    }
  });
}
