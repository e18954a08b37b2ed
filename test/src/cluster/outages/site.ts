// Real processes as a site for an outage: this build or the last release with --self-heal, or Go etcd.
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import type { OutageSite, Setup } from '@quorate/simulator';
import { runCommand } from '../../conformance/run-command.ts';
import { CertificateAuthority } from '../../harness/certificates.ts';
import { sleep } from '../../harness/cluster.ts';
import { READY_MESSAGE } from '../../harness/process.ts';
import { command, GO_ETCD, GO_ETCDCTL, type LAST_RELEASE, released } from '../../harness/tools.ts';
import { readView, sendCommand, succeeds } from '../site-requests.ts';
import { createNetwork, Host, ROOT } from './host.ts';

export type Build = 'this build' | typeof LAST_RELEASE | 'Go etcd';

/** Go etcd has no doctor, so its operator follows the manual. */
const GO_MANUAL =
  'If a member fails, replace it. If the quorum is lost, use --force-new-cluster, or else snapshot restore.';
const LOG_LINES = 2;

function programOf(build: Build, name: 'etcd' | 'etcdctl' | 'etcdutl'): string[] {
  if (build === 'Go etcd') return [name === 'etcd' ? GO_ETCD : GO_ETCDCTL];
  return [process.execPath, build === 'this build' ? command(name) : released('bin', name)];
}

function peerTlsFlags(hosts: readonly Host[]): string[] {
  const authority = new CertificateAuthority(ROOT, 'ca');
  const alternativeNames = hosts.map(({ member }) => `IP:${member.peerHost}`);
  const { cert, key } = authority.issue('peer', { commonName: 'peer', alternativeNames });
  for (const { member } of hosts) member.peerScheme = 'https';
  return [
    `--peer-cert-file=${cert}`,
    `--peer-key-file=${key}`,
    `--peer-trusted-ca-file=${authority.cert}`,
    '--peer-client-cert-auth',
  ];
}

/** To be called once, in private network and mount namespaces. */
export function realOutageSite(build: Build, setup: Setup, trace: (line: string) => void): OutageSite {
  const isGo = build === 'Go etcd';
  createNetwork();
  const hosts = Array.from(
    { length: setup.size },
    (_, index) => new Host(index, isGo ? 'go' : 'ours', programOf(build, 'etcd')),
  );
  const common = [...(isGo ? [] : ['--self-heal']), ...(setup.hasPeerTls ? peerTlsFlags(hosts) : [])];
  const memberAt = (host: number) => hosts[host]!.member;
  const walDirOf = (host: number): string => `${hosts[host]!.mountPoint}/wal`;
  const walFlags = (host: number): string[] => (setup.hasWalDir ? [`--wal-dir=${walDirOf(host)}`] : []);
  /** Each host reaches the witness through a link of its own. */
  const witnessOf = (host: number): string => `${ROOT}/witness-${host}`;
  const cutOffWitness = (cutOff: readonly number[]): void => {
    mkdirSync(`${ROOT}/witness`, { recursive: true });
    for (const host of hosts.keys()) {
      if (cutOff.includes(host)) rmSync(witnessOf(host), { force: true });
      else if (!existsSync(witnessOf(host))) symlinkSync(`${ROOT}/witness`, witnessOf(host));
    }
  };
  cutOffWitness([]);
  /** The Go members whose next start has --force-new-cluster, which stands in for `recover`. */
  const forced = new Set<number>();
  let serial = 0;

  /** Runs a command on a host, or else on the operator's machine. */
  const run = async (name: 'etcdctl' | 'etcdutl', args: readonly string[], host?: Host) => {
    host?.mount();
    const [file, ...rest] = [...(host?.enter ?? []), ...programOf(build, name), ...args];
    const result = await runCommand(file!, rest);
    if (result.code !== 0 && result.stderr !== '') trace(`${name} ${args[0]}: ${result.stderr.trim()}`);
    return result;
  };

  /** Go etcd writes on to its open files, and exits only at its next snapshot or WAL segment. This brings that moment forward. */
  const unmountForGood = (host: Host): void => {
    host.unmount();
    if (isGo) host.member.signal('SIGKILL');
  };

  const setAside = (host: number, path: string): void => {
    hosts[host]!.mount();
    if (existsSync(path)) renameSync(path, `${hosts[host]!.mountPoint}/aside-${serial++}`);
  };

  return {
    outlivesVolume: true,
    cutOffWitness,

    deleteRetiredRecords() {
      for (const path of globSync(`${ROOT}/witness/*.record`))
        if (readFileSync(path, 'utf8').includes('"retiredBy"')) rmSync(path);
    },
    peerUrl: (host) => memberAt(host).peerURL,
    exitedAtMs: (host) => hosts[host]!.exitedAtMs,
    nowMs: () => performance.now(),
    pause: (delayMs) => sleep(delayMs),
    stop: (host) => hosts[host]!.stop(),
    command: (host, request) => sendCommand(memberAt(host), request),
    put: (host, key) => succeeds(memberAt(host).put(key, '')),
    read: (host) => readView(memberAt(host)),
    delete: (host, key) => succeeds(memberAt(host).call('kv/deleterange', { key: btoa(key) })),

    start(host, flags) {
      void hosts[host]!.supervise(() => [
        `--initial-cluster=${flags().initialCluster}`,
        `--initial-cluster-state=${flags().state}`,
        `--force-new-cluster=${forced.delete(host)}`,
        ...walFlags(host),
        ...(setup.hasWitness ? [`--witness-url=file://${witnessOf(host)}`] : []),
        ...common,
      ]);
    },

    async recover(host) {
      const args = ['recover', `--data-dir=${memberAt(host).dataDir}`, ...walFlags(host), '--yes'];
      if (isGo) forced.add(host);
      else await run('etcdutl', args, hosts[host]);
    },

    detach(index, { isRenewedAtStart }) {
      const host = hosts[index]!;
      host.isAttachable = isRenewedAtStart;
      if (isRenewedAtStart) unmountForGood(host);
      else host.unmount();
    },

    attach(host) {
      hosts[host]!.isAttachable = true;
      hosts[host]!.mount();
    },

    replaceVolume(index) {
      const host = hosts[index]!;
      const change = (volume: string): void => {
        unmountForGood(host);
        host.volume = volume;
        host.mount();
      };
      const former = host.volume;
      change(mkdtempSync(`${ROOT}/volume-`));
      return () => change(former);
    },

    moveAside(host, { keepsWal }) {
      setAside(host, memberAt(host).dataDir);
      if (!keepsWal) setAside(host, walDirOf(host));
    },

    useRestoredWal(host) {
      setAside(host, walDirOf(host));
      renameSync(`${memberAt(host).dataDir}/member/wal`, walDirOf(host));
    },

    partition(site) {
      for (const [index, host] of hosts.entries())
        host.dropPacketsTo(hosts.filter((_, other) => site.includes(other) !== site.includes(index)));
    },

    async isProtected(host) {
      const response = await fetch(`${memberAt(host).clientURL}/metrics`).catch(() => undefined);
      return (await response?.text())?.includes('quorate_witness_state{state="protected"} 1') === true;
    },

    async lease(host, TTL) {
      const ID = ++serial;
      await succeeds(memberAt(host).call('lease/grant', { ID, TTL }));
      await succeeds(memberAt(host).call('kv/put', { key: btoa('leased'), lease: ID }));
    },

    async saveSnapshot(source) {
      const file = `${ROOT}/${serial++}.db`;
      const endpoint = [`--endpoints=${memberAt(source).clientURL}`, '--dial-timeout=30s'];
      if (build === 'this build') endpoint.push('--consistency=s');
      if ((await run('etcdctl', ['snapshot', 'save', file, ...endpoint])).code !== 0) return undefined;
      return async (host, initialCluster, { omitsWalDir }) => {
        const { name, dataDir, peerURL } = memberAt(host);
        const flags = [
          `--name=${name}`,
          `--data-dir=${dataDir}`,
          `--initial-cluster=${initialCluster}`,
          `--initial-advertise-peer-urls=${peerURL}`,
          ...(omitsWalDir ? [] : walFlags(host)),
        ];
        await run('etcdutl', ['snapshot', 'restore', file, ...flags], hosts[host]);
      };
    },

    async doctor() {
      if (isGo) return GO_MANUAL;
      const endpoints = hosts.map(({ member }) => member.clientURL);
      const { stdout } = await run('etcdctl', ['doctor', `--endpoints=${endpoints}`, '--write-out=json']);
      const { findings } = JSON.parse(stdout) as {
        findings: Record<'check' | 'problem' | 'advice', string>[];
      };
      // These name every member, whatever its state.
      const problems = findings.filter(({ check }) => !/^(open-|certificate$)/.test(check));
      return problems.map(({ problem, advice }) => `${problem} ${advice}`).join('\n');
    },

    log(host) {
      const lines = memberAt(host).log.split(READY_MESSAGE).at(-1)!.split('\n');
      const warnings = lines.filter((line) => /"level":"(warn.*"reason|error|fatal|panic)"/.test(line));
      return [...new Set(warnings.reverse().map((line) => line.replace(/"ts":"[^"]*",/, '')))]
        .slice(0, LOG_LINES)
        .join('\n');
    },
  };
}
