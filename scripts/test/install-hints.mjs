// The command that installs the tool which a test names as its reason to skip.

/** CI's steps, by what they put into the tools folder. */
const STEPS = [
  [/^quorate-/, 'previous_release'],
  [/^(etcd-newest|etcdctl|raftnode|verifychains|slowdisk|h2spec)$/, 'go_tools'],
  [/^(seaweedfs|minio)$/, 's3_server'],
  [/^go-releases$/, 'go_releases'],
  [/^conda$/, 'conda_tools'],
  [/^arm64$/, 'release_files arm64'],
];

/** Debian's packages, by program. */
const PACKAGES = new Map([
  ...['age', 'chromium', 'curl', 'gcc', 'haproxy', 'nginx', 'openssl', 'python3', 'strace'].map((name) => [
    name,
    name,
  ]),
  ['age-keygen', 'age'],
  ['dnsmasq', 'dnsmasq-base'],
  ['e2fsck', 'e2fsprogs'],
  ['etcd', 'etcd-server'],
  ['etcd-discovery', 'etcd-discovery'],
  ['etcdctl', 'etcd-client'],
  ['ip', 'iproute2'],
  ['mkfs.ext4', 'e2fsprogs'],
  ['nft', 'nftables'],
  ['nsenter', 'util-linux'],
  ['promtool', 'prometheus'],
]);

/** @returns undefined if the reason names no tool, as in "needs root" */
export function installCommand(reason) {
  const built = /^needs (\S+) in /.exec(reason)?.[1];
  const step = built && STEPS.find(([pattern]) => pattern.test(built))?.[1];
  if (step) return `.ci/run ${step}`;
  if (!/^needs | is not installed$/.test(reason)) return undefined;
  const packages = reason.split(/[\s,/]+/).flatMap((word) => PACKAGES.get(word) ?? []);
  return packages.length > 0 ? `sudo apt-get install ${packages.join(' ')}` : undefined;
}
