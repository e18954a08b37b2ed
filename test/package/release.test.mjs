// `npm run test:release`: tests what `npm run release` has written. Needs root, the npm registry, and an amd64 Linux machine.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { filesUnder, root } from '../../scripts/setup.mjs';
import {
  COMMANDS,
  documented,
  EXERCISE,
  isolated,
  nameOf,
  newFolder,
  release,
  run,
  scratch,
  version,
} from './release-tools.mjs';

const readJson = (...path) => JSON.parse(readFileSync(join(...path), 'utf8'));
const ELF_MACHINES = { amd64: /Machine:.*X86-64/, arm64: /Machine:.*AArch64/ };

const unpacked = join(scratch, 'a folder');
mkdirSync(unpacked);
for (const architecture of Object.keys(ELF_MACHINES))
  await run('tar', ['-xzf', join(release, `${nameOf(architecture)}.tar.gz`), '-C', unpacked]);
const folder = join(unpacked, nameOf('amd64'));

/** Copies the files that .dockerignore admits, which are all that the image's build stage has. */
async function copySources(target) {
  const admitted = readFileSync(join(root, '.dockerignore'), 'utf8').match(/(?<=^!).*/gm);
  const files = await run('git', ['ls-files', '-zco', '--exclude-standard', ...admitted], { cwd: root });
  for (const file of files.split('\0').filter(Boolean)) cpSync(join(root, file), join(target, file));
}

test('the checksums cover every file, and the documented commands verify and install an archive', async () => {
  const files = [
    `${nameOf('amd64')}.tar.gz`,
    `${nameOf('arm64')}.tar.gz`,
    `quorate-${version}.tgz`,
    `quorate-chart-${version}.tgz`,
    `quorate-v${version}.cdx.json`,
    `quorate-v${version}-source-maps.tgz`,
  ];
  const checked = await run('sha256sum', ['--check', 'SHA256SUMS'], { cwd: release });
  assert.deepEqual(checked.trim().split('\n').sort(), files.map((name) => `${name}: OK`).sort());
  const download = join(scratch, 'download');
  mkdirSync(download);
  for (const name of [files[0], 'SHA256SUMS']) symlinkSync(join(release, name), join(download, name));
  const script = `mount -t tmpfs none /usr/local/bin; PATH=/usr/local/bin:$PATH; sudo() { "$@"; }
    ${documented('sha256sum')}`;
  assert.match(await run(...isolated('sh', ['-ec', script]), { cwd: download }), /Quorate Version/);
});

test("the documented commands repack the archive in etcd's layout", async () => {
  const cwd = join(scratch, 'repack');
  mkdirSync(cwd);
  symlinkSync(join(release, `${nameOf('amd64')}.tar.gz`), join(cwd, `${nameOf('amd64')}.tar.gz`));
  const script = `${documented('name=etcd-')}
    tar -xzf $name.tar.gz $name/etcd $name/etcdctl $name/etcdutl; $name/etcd --version`;
  assert.match(
    await run('sh', ['-ec', script], { cwd }),
    /^\w{64} {2}etcd-v[\d.]+-linux-amd64.*Quorate Version/s,
  );
});

for (const [architecture, machine] of Object.entries(ELF_MACHINES)) {
  test(`the ${architecture} archive has only that machine's code, in the locked versions, with licenses`, async () => {
    const lib = join(unpacked, nameOf(architecture), 'lib');
    const files = filesUnder(lib);
    const addons = files.filter((file) => file.endsWith('.node'));
    for (const name of ['lmdb', 'koffi', 'bcrypt', 'crc32'])
      assert.ok(
        addons.some((file) => file.includes(name)),
        name,
      );
    for (const file of [...COMMANDS.map((name) => join(lib, '..', name)), join(lib, 'node'), ...addons]) {
      const described = await run('readelf', ['--file-header', '--dynamic', file]);
      assert.match(described, machine, file);
      assert.doesNotMatch(described, /libatomic/, file);
    }
    assert.doesNotMatch(await run('readelf', ['--version-info', ...addons]), /GLIBC_2\.(29|[3-9]\d)/);

    const locked = readJson(root, 'package-lock.json').packages;
    const notices = readFileSync(join(lib, '../THIRD-PARTY-LICENSES.txt'), 'utf8');
    const listed = readJson(release, `quorate-v${version}.cdx.json`).components.map(
      (one) => `${one.name} ${one.version}`,
    );
    for (const file of files.filter((one) => /node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/.test(one))) {
      const manifest = readJson(file);
      const entry = locked[dirname(file).slice(lib.length + 1)];
      assert.deepEqual([manifest.version, entry.dev], [entry.version, undefined], file);
      const id = `${manifest.name} ${manifest.version}`;
      assert.ok(notices.includes(`===== ${id} `) && listed.includes(id), id);
    }
    for (const name of ['node-linux-', 'age-encryption', 'preact', '@fontsource-variable/inter'])
      assert.ok(notices.includes(`===== ${name}`) && listed.some((id) => id.startsWith(name)), name);
    for (const text of [
      'Node.js is licensed for use',
      'The OpenLDAP Public License',
      'Daan Leijen',
      '--- napi, napi-sys',
    ])
      assert.ok(notices.includes(text), text);
    assert.match(notices, /===== weak-lru-cache .*=====[^=]*Kris Zyp[^=]*Permission is hereby granted/);
    for (const name of ['LICENSE', 'NOTICE'])
      assert.equal(readFileSync(join(lib, '..', name), 'utf8'), readFileSync(join(root, name), 'utf8'));
  });
}

test('the commands run through symlinks, from a read-only folder, unprivileged, with no Node.js on the PATH', async () => {
  const [links, data] = ['links', 'data'].map((name) => join(scratch, name));
  for (const directory of [links, data]) mkdirSync(directory);
  for (const name of COMMANDS) symlinkSync(join('..', 'a folder', nameOf('amd64'), name), join(links, name));
  const script = `mount --bind -o ro "$1" "$1"; chown 4711 .
    setpriv --reuid=4711 --regid=4711 --clear-groups env -i PATH="$2" /bin/sh -ec "$3" - etcd`;
  const printed = await run(...isolated('sh', ['-ec', script, '-', folder, links, EXERCISE]), { cwd: data });
  assert.match(printed, /greeting\nhello\n/);
});

test('a printed command names the executable, and runs as printed with no Node.js on the PATH', async () => {
  const data = join(scratch, 'advice');
  mkdirSync(data);
  const script = `etcd >/dev/null 2>&1 & member=$!
    until etcdctl endpoint health >&2; do kill -0 $member; done
    etcdctl member add new --learner --peer-urls http://127.0.0.1:12380 >&2
    etcdctl doctor | /bin/sed -n 's/^ *[$] //p'
    advice=$(PATH= "$1/etcdctl" doctor | /bin/sed -n 's/^ *[$] //p')
    (PATH=; eval "$advice"); kill $member; wait $member || test $? = 143`;
  const command = ['-i', `PATH=${join(folder, 'bin')}`, '/bin/sh', '-ec', script, '-', folder];
  const printed = await run(...isolated('env', command), { cwd: data });
  assert.match(printed, /^etcdctl .*member remove/m);
  assert.match(printed, /^Member .* removed/m);
});

for (const [name, setUp, command] of [
  ['lib/node still runs the scripts in lib/bin', '', ['lib/node', 'lib/bin/etcd']],
  ['in its folder, a member runs without /proc', 'mount -t tmpfs none /proc', ['etcd']],
]) {
  test(name, async () => {
    const script = `${setUp}
      "$@" & member=$!
      until "$0" put greeting hello; do kill -0 $member; done`;
    const paths = ['etcdctl', ...command].map((path) => join(folder, path));
    assert.equal(await run(...isolated('sh', ['-ec', script, ...paths]), { cwd: newFolder() }), 'OK\n');
  });
}

test("the systemd unit's command is process 1, reports readiness itself, and exits cleanly on SIGTERM", async () => {
  const unit = readFileSync(join(folder, 'deploy/quorate.service'), 'utf8');
  const values = (key) => unit.match(new RegExp(`(?<=^${key}=).*`, 'gm'));
  // Like systemd, it takes the sender's process ID from the kernel.
  const supervisor = `
import os, socket, struct, subprocess, sys
notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notify.bind("\\0notify"); notify.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1); notify.settimeout(120)
child = subprocess.Popen(["unshare", "--pid", "--fork", *sys.argv[1:]], env={**os.environ, "NOTIFY_SOCKET": "@notify"})
text, [(_, _, credentials)], *_ = notify.recvmsg(99, 99)
pid = struct.unpack("3i", credentials)[0]
inner = [line.split()[-1] for line in open(f"/proc/{pid}/status") if line.startswith("NSpid")]
os.kill(pid, 15)
print(text.decode(), *inner, child.wait())`;
  const sandbox = [
    'setpriv',
    '--reuid=4711',
    '--regid=4711',
    '--clear-groups',
    '--no-new-privs',
    '--bounding-set=-all',
  ];
  const command = [...sandbox, 'env', 'PATH=', ...values('Environment'), ...values('ExecStart')];
  const script = `mount -t tmpfs none /var/lib; install -d -m 700 -o 4711 /var/lib/quorate
    mount -t tmpfs none /opt; mkdir /opt/quorate; mount --bind -o ro "$1" /opt/quorate; shift; /usr/bin/python3 -c "$@"`;
  assert.equal(
    await run(...isolated('sh', ['-ec', script, '-', folder, supervisor, ...command])),
    'READY=1 1 0\n',
  );
});

test("a second build has the same checksums: from the image's build context, on Node.js 26, with another umask", async () => {
  const copy = join(scratch, 'second');
  await copySources(copy);
  // Only to save the downloads; the build verifies them.
  for (const name of readdirSync(join(root, '.cache')).filter((one) => one.startsWith('node-linux-')))
    cpSync(join(root, '.cache', name), join(copy, '.cache', name));
  const env = {
    PATH: `${join(folder, 'lib')}:${process.env.PATH}`,
    TZ: 'Asia/Tokyo',
    npm_config_prefer_offline: 'true',
  };
  await run('sh', ['-ec', 'chmod -R go= .; umask 077; npm run release'], { cwd: copy, env });
  const sums = (directory) => readFileSync(join(directory, 'SHA256SUMS'), 'utf8');
  assert.equal(sums(join(copy, 'release')), sums(release));
});

test('set-version leaves the old version nowhere that a release uses, and refuses what is no version', async () => {
  const copy = join(scratch, 'versioned');
  await copySources(copy);
  writeFileSync(join(copy, 'CHANGELOG.md'), '# Changelog\n\n## Unreleased\n');
  const setVersion = (text) => run(process.execPath, [join(copy, 'scripts/release/set-version.mjs'), text]);
  await assert.rejects(setVersion('v9'), /usage/);
  await setVersion('9.8.7-rc.1');
  await setVersion('9.8.7');
  assert.match(readFileSync(join(copy, 'CHANGELOG.md'), 'utf8'), /^## 9\.8\.7$/m);
  const old = `(${version.replaceAll('.', '\\.')}|9\\.8\\.7-rc)`;
  const used = new RegExp(`(quorate[-:a-z]*|QUORATE_VERSION = '|[vV]ersion"?: "?|"@quorate/\\w+": ")${old}`);
  const stale = filesUnder(copy).filter(
    (file) => !file.endsWith('package-lock.json') && used.test(readFileSync(file, 'utf8')),
  );
  assert.deepEqual(stale, []);
  // This fails if the lock file and a manifest disagree.
  await run('npm', ['ci', '--dry-run', '--ignore-scripts', '--offline'], { cwd: copy });
  assert.equal(readJson(copy, 'package-lock.json').packages['packages/base'].version, '9.8.7');
});
