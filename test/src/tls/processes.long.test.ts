// The table of certificate setups against real processes, Quorate's and Go etcd's: presented to the client port and the
// peer port, and by a server that a member or etcdctl dials.
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { launch } from '../harness/launch.ts';
import { command, freePort, temporaryDirectory } from '../harness/process.ts';
import { missing, NEWER_GO_ETCD, NEWER_GO_ETCDCTL } from '../harness/tools.ts';
import { isServed, type ServerProbe, serverProbe } from './probes.ts';
import { disagreements, type Setup, type SetupGroup, setupGroups } from './setups.ts';

const directory = temporaryDirectory();
const groups = await setupGroups(directory.path);
const chains = groups[0] as SetupGroup;
after(directory.dispose);

const implementations = [
  { name: 'Quorate', etcd: command('etcd'), etcdctl: command('etcdctl') },
  { name: 'Go etcd', etcd: NEWER_GO_ETCD, etcdctl: NEWER_GO_ETCDCTL },
];

/** The flags of a member `m`, with free ports. */
async function plan({ settings }: SetupGroup, otherPeers: readonly ServerProbe[] = []) {
  const [clientPort, peerPort] = [await freePort(), await freePort()];
  const [client, peer] = [`https://127.0.0.1:${clientPort}`, `https://127.0.0.1:${peerPort}`];
  const flags = [
    ...['--name=m', `--data-dir=${join(directory.path, String(clientPort))}`],
    ...[`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`],
    ...[`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`],
    `--initial-cluster=m=${peer}${otherPeers.map(({ port }) => `,p${port}=https://127.0.0.1:${port}`).join('')}`,
    ...['--', '--peer-'].flatMap((prefix) => [
      `${prefix}cert-file=${settings.certFile}`,
      `${prefix}key-file=${settings.keyFile}`,
      `${prefix}trusted-ca-file=${settings.caFile}`,
    ]),
    ...['client', 'peer'].flatMap((side) => [
      ...(settings.crlFile ? [`--${side}-crl-file=${settings.crlFile}`] : []),
      ...(settings.allowedHostnames ? [`--${side}-cert-allowed-hostname=${settings.allowedHostnames}`] : []),
    ]),
    ...(settings.allowedCns ? [`--peer-cert-allowed-cn=${settings.allowedCns}`] : []),
  ];
  return { clientPort, peerPort, flags };
}

for (const { name, etcd, etcdctl } of implementations) {
  const skip = missing(etcd);
  for (const group of groups) {
    test(`${name}, ${group.name}: incoming connections`, { skip }, async (t) => {
      const { clientPort, peerPort, flags } = await plan(group);
      const member = launch(t, etcd, flags);
      await member.prints('serving client traffic');
      // Go etcd has no flag for the common names of clients.
      for (const port of group.settings.allowedCns ? [peerPort] : [peerPort, clientPort]) {
        assert.deepEqual(await disagreements(group.setups, 'client', (setup) => isServed(port, setup)), []);
        await member.prints(`rejected connection on ${port === peerPort ? 'peer' : 'client'} endpoint`);
      }
    });

    test(`${name}, ${group.name}: outgoing peer connections`, { skip, timeout: 120_000 }, async (t) => {
      const probes = new Map<Setup, ServerProbe>();
      for (const setup of group.setups) {
        // On a busy machine a member may time out before it has verified anything.
        const allowsRetries = ['server', 'both'].includes(setup.accepted);
        probes.set(setup, await serverProbe(t, setup, { allowsRetries }));
      }
      const member = launch(t, etcd, (await plan(group, [...probes.values()])).flags);
      const verdicts = disagreements(
        group.setups,
        'server',
        (setup) => (probes.get(setup) as ServerProbe).wasTrusted,
      );
      assert.deepEqual(await Promise.race([verdicts, member.exited]), []);
    });
  }

  test(`${name}: etcdctl`, {
    skip: missing(etcdctl),
  }, async (t) => {
    const trusts = async (
      setup: Setup,
      flags: readonly string[],
      env: Record<string, string> = {},
    ): Promise<boolean> => {
      const { port, wasTrusted } = await serverProbe(t, setup);
      const timeouts = ['--dial-timeout=60s', '--command-timeout=60s'];
      const child = launch(
        t,
        etcdctl,
        ['get', 'a', `--endpoints=https://127.0.0.1:${port}`, ...timeouts, ...flags],
        env,
      );
      return Promise.race([wasTrusted, child.exited.then(() => false)]).finally(child.kill);
    };
    const { caFile } = chains.settings;
    assert.deepEqual(
      await disagreements(chains.setups, 'server', (setup) => trusts(setup, [`--cacert=${caFile}`])),
      [],
    );
    const ordinary = chains.setups[0] as Setup;
    assert.equal(await trusts(ordinary, []), false);
    assert.equal(await trusts(ordinary, ['--insecure-skip-tls-verify']), true);
    assert.equal(await trusts(ordinary, [], { SSL_CERT_FILE: caFile }), true);
    assert.equal(await trusts(ordinary, [], { SSL_CERT_DIR: dirname(caFile) }), true);
  });
}
