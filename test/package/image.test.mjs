// Builds deploy/Dockerfile from the release's archive with buildah, and runs it. No registry of images is contacted: the
// base is a stand-in that mmdebstrap makes from this machine's apt sources. Needs root, on Debian.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { filesUnder, root } from '../../scripts/setup.mjs';
import { EXERCISE, isolated, release, run, scratch } from './release-tools.mjs';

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

let config;
let container;

before(async () => {
  await createBase();
  const inputs = ['--build-arg=BASE=localhost/base', `--build-context=archives=${release}`];
  await buildah(
    'build',
    '--pull-never',
    ...inputs,
    '--tag=localhost/quorate',
    `--file=${root}/deploy/Dockerfile`,
    root,
  );
  config = JSON.parse(await buildah('inspect', '--type=image', 'localhost/quorate')).OCIv1.config;
  container = await buildah('from', '--pull-never', 'localhost/quorate');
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
