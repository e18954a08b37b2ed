// Builds deploy/Dockerfile from the release's archive with buildah, and runs it. No registry of images is contacted: the
// base is a stand-in that mmdebstrap makes from this machine's apt sources. Needs root, on Debian.
// If an argument names a new folder, the image's files and configuration are left there, for the chart's pods.
import assert from 'node:assert/strict';
import { cpSync, existsSync, linkSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { parse } from 'yaml';
import { filesUnder, root } from '../../scripts/setup.mjs';
import {
  COMMANDS,
  documented,
  EXERCISE,
  isolated,
  newFolder,
  release,
  run,
  runInRoot,
  scratch,
} from './release-tools.mjs';

const STORAGE = ['--storage-driver=vfs', `--root=${scratch}/images`, `--runroot=${scratch}/run`];
const env = { BUILDAH_ISOLATION: 'chroot', TMPDIR: scratch };
const buildah = async (...args) => (await run('buildah', [...STORAGE, ...args], { env })).trim();

async function createBase() {
  const suite = (await run('sh', ['-c', '. /etc/os-release; echo $VERSION_CODENAME'])).trim();
  const sources = ['/etc/apt/sources.list', ...filesUnder('/etc/apt/sources.list.d')].filter(
    (file) => /\.(list|sources)$/.test(file) && existsSync(file),
  );
  // How this machine reaches its sources, such as through a proxy.
  const settings =
    (await run('apt-config', ['dump', 'Acquire'])).match(/^Acquire::(https?|Check-).*$/gm) ?? [];
  writeFileSync(join(scratch, 'apt.conf'), settings.map((line) => `${line}\n`).join(''));
  const options = [
    '--variant=apt',
    '--aptopt=apt.conf',
    '--dpkgopt=force-unsafe-io',
    '--dpkgopt=path-exclude=/usr/share/locale/*',
  ];
  // In its own mount namespace, so that a failure leaves nothing mounted.
  await run('unshare', ['--mount', 'mmdebstrap', ...options, suite, 'base.tar', ...sources]);
  const container = await buildah('from', 'scratch');
  await buildah('add', container, 'base.tar', '/');
  await buildah('commit', '--rm', container, 'localhost/base');
}

/** @returns a container of the new image */
async function build(tag, ...flags) {
  const inputs = ['--build-arg=BASE=localhost/base', `--build-context=archives=${release}`, ...flags];
  await buildah('build', '--pull-never', ...inputs, `--tag=${tag}`, `--file=${root}/deploy/Dockerfile`, root);
  return buildah('from', '--pull-never', tag);
}

let config;
let container;
let imageRoot;

before(async () => {
  await createBase();
  container = await build('localhost/quorate', '--build-arg=VARIANT=slim');
  config = JSON.parse(await buildah('inspect', '--type=image', 'localhost/quorate')).OCIv1.config;
  imageRoot = await buildah('mount', container);
  const kept = process.argv[2];
  if (kept === undefined) return;
  mkdirSync(kept);
  await run('cp', ['-a', imageRoot, join(kept, 'root')]);
  writeFileSync(join(kept, 'config.json'), JSON.stringify(config));
});

for (const [name, flags] of [
  ['its own user', []],
  ['any user ID in group 0, as on OpenShift', ['--user=1000770000:0']],
  ["root, as in kubeadm's static pod", ['--user=0']],
]) {
  test(`the image's command serves and writes to the volume as ${name}`, async () => {
    const script = `test -w .; cd "$(mktemp -d -p .)"; ${EXERCISE}; ls -d "$PWD"/default.etcd/member/wal`;
    const command = ['run', ...flags, container, '--', 'sh', '-ec', script, '-', ...config.Cmd];
    const printed = await run(...isolated('buildah', [...STORAGE, ...command]), { env });
    assert.match(printed, /greeting\nhello\n\/var\/lib\/quorate\//);
  });
}

test('the image has a numeric user other than root, and no Node.js on its PATH', async () => {
  assert.match(config.User, /^[1-9]\d*:\d+$/);
  assert.deepEqual(Object.keys(config.Volumes), [config.WorkingDir]);
  assert.equal(await buildah('run', container, '--', 'sh', '-c', 'command -v node || true'), '');
});

test('the image has the license and the notice', async () => {
  for (const name of ['LICENSE', 'NOTICE'])
    assert.equal(
      await buildah('run', container, '--', 'cat', `/opt/quorate/${name}`),
      readFileSync(join(root, name), 'utf8').trim(),
    );
});

test("the commands are files at etcd's paths, and their copies run on a minimal Debian", async () => {
  const [system, copies] = [newFolder(), newFolder()];
  for (const name of COMMANDS) {
    const file = join(imageRoot, 'usr/local/bin', name);
    assert.ok(lstatSync(file).isFile(), name);
    assert.equal(lstatSync(file).ino, lstatSync(join(imageRoot, 'opt/quorate', name)).ino, 'stored once');
    cpSync(file, join(copies, name));
  }
  assert.doesNotMatch(await run('tar', ['-xvf', 'base.tar', '-C', system]), /libatomic/);
  assert.match(await runInRoot(system, copies, EXERCISE), /greeting\nhello\n/);
});

test('by default the image has the whole archive, and a copied command takes any name', async () => {
  const full = await build('localhost/full');
  const script = `cp /usr/local/bin/etcdctl /tmp/client; /tmp/client version
    /opt/quorate/lib/node /opt/quorate/lib/bin/etcdutl version; ${EXERCISE}`;
  const command = ['run', full, '--', 'sh', '-ec', script, '-', ...config.Cmd];
  assert.match(
    await run(...isolated('buildah', [...STORAGE, ...command]), { env }),
    /^etcdctl version.*\netcdutl version.*greeting\nhello\n/s,
  );
});

test('the slim image holds the runtime once, and a copy chooses its command by its name', async () => {
  const [megabytes] = (
    await run('du', ['-s', '--apparent-size', '-BMB', join(imageRoot, 'opt/quorate')])
  ).split('MB');
  assert.ok(Number(megabytes) <= 170, `${megabytes} MB`);
  for (const [command, name, argument] of [
    ['etcd', 'etcd-3.7', '--version'],
    ['etcd', 'quorate', '--version'],
    ['etcdctl', 'etcdctl-3.7', 'version'],
    ['etcdutl', 'new_etcdutl', 'version'],
  ]) {
    const copy = join(newFolder(), name);
    linkSync(join(imageRoot, 'usr/local/bin', command), copy);
    assert.match(await run(copy, [argument]), new RegExp(`^${command} version`, 'i'));
  }
});

test("the Bitnami guide's service takes over Go etcd's volume, with its passwords", async () => {
  const service = parse(documented('services:')).services.etcd;
  const cwd = newFolder();
  const ETCD_ROOT_PASSWORD = 'a "b" $c';
  const underBitnami = `/usr/bin/etcd --data-dir volume/data & member=$!
    until etcdctl put /app/color blue; do kill -0 $member; done
    etcdctl role add app; etcdctl role grant-permission app --prefix read /app/
    etcdctl user add app:secret; etcdctl user grant-role app app
    etcdctl user add "root:$ETCD_ROOT_PASSWORD"; etcdctl user grant-role root root; etcdctl auth enable
    ${documented('before-quorate.db')}
    kill $member; wait; chown -R 1001:0 volume`;
  const PATH = `${imageRoot}/usr/local/bin:${process.env.PATH}`;
  await run(...isolated('sh', ['-ec', underBitnami]), { cwd, env: { PATH, ETCD_ROOT_PASSWORD } });

  const flags = [
    `--user=${service.user}`,
    `--volume=${cwd}/volume:${service.volumes[0].split(':')[1]}`,
    ...Object.entries(service.environment).map(([name, value]) => `--env=${name}=${value}`),
  ];
  const underQuorate = `"$@" & member=$!
    until curl -sf -o /dev/null http://127.0.0.1:2379/livez; do kill -0 $member; sleep 0.2; done
    ${documented('user list')}
    etcdctl --user app:secret get /app/color; etcdctl get /app/color 2>&1 || true
    curl -s -o /dev/null -w %{http_code} http://127.0.0.1:2379/v2/keys`;
  const member = ['buildah', ...STORAGE, 'run', ...flags, container, '--', ...service.command];
  assert.match(
    await run(...isolated('sh', ['-ec', underQuorate, '-', ...member]), {
      cwd,
      env: { ...env, PATH, ETCD_ROOT_PASSWORD },
    }),
    /^app\nroot\n\/app\/color\nblue\n.*user name is empty.*401$/s,
  );
});
