// What hosts and scripts do to a member without losing its data. After each event the member takes writes, begins a WAL segment,
// defragments and restarts. It runs on a tmpfs in a mount namespace of its own. TEST_EXHAUSTIVE runs every row.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { Child } from '../harness/child.ts';
import { initialCluster, programOf, TestMember } from '../harness/member.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { isExhaustive, isSelected } from '../harness/settings.ts';
import { command, GO_ETCDCTL, missing } from '../harness/tools.ts';

/** The scripts run in a directory in which `volume` is mounted at `host/mount`, and `wal-volume` at `wal`. */
interface Event {
  readonly running?: string;
  /** Ends an absence that `running` has begun, once the member has noticed it. */
  readonly back?: string;
  readonly stopped?: string;
  /** Relative paths start at `host`. */
  readonly flags?: readonly string[];
  /** For the start after `stopped` only. */
  readonly once?: readonly string[];
  readonly resets?: boolean;
  readonly always?: boolean;
  readonly skip?: string | false;
}

const isRoot = process.getuid?.() === 0;
const UNSHARE = isRoot ? '-m' : '-rm';
const lacksMounts =
  spawnSync('unshare', [UNSHARE, 'mount', '-t', 'tmpfs', 'none', tmpdir()]).status !== 0 &&
  'needs user namespaces';
const PATIENCE_MS = 60_000;

const DATA = 'host/mount/data';
const MEMBER = `${DATA}/member`;
const MOUNT = 'mount --bind volume host/mount';
const RELATIVE = ['--data-dir=mount/data'];
const SAVE = `"$NODE" "${command('etcdctl')}" --endpoints "$CLIENT_URL" snapshot save saved`;
const restoreWithoutSnapFile = (tool: string): Event => ({
  running: SAVE,
  stopped: `rm -r ${DATA}
    ${tool} snapshot restore saved --data-dir ${DATA} --name m --initial-cluster "m=$PEER_URL" --initial-advertise-peer-urls "$PEER_URL"
    rm ${MEMBER}/snap/*.snap`,
});

const EVENTS: Record<string, Event> = {
  'the volume is detached and mounted again': { running: 'umount -l host/mount', back: MOUNT, always: true },
  'the volume of --wal-dir is detached and mounted again': {
    running: 'umount -l wal',
    back: 'mount --bind wal-volume wal',
    flags: ['--wal-dir=../wal'],
  },
  'another mount hides the volume for a while': {
    running: 'mount -t tmpfs none host/mount',
    back: 'umount -l host/mount',
  },
  'the volume is mounted over itself': { running: MOUNT },
  'the volume is remounted with other options': { running: 'mount -o remount,bind,nosuid host/mount' },
  'a parent is renamed and renamed back': { running: 'mv host away', back: 'mv away host' },
  'a parent is renamed and replaced by a link': { running: 'mv host moved; ln -s moved host' },
  'the working directory of a relative --data-dir is renamed': { running: 'mv host moved', flags: RELATIVE },
  'the data comes from the lower layer of an overlay': {
    stopped: `mkdir upper work; mount -t overlay overlay -o "userxattr,lowerdir=$PWD/volume,upperdir=$PWD/upper,workdir=$PWD/work" host/mount`,
    always: true,
  },
  'the files get another owner, and stay writable for the group': {
    running: `chmod -R g+rwX ${DATA}; chown -R 1234 ${DATA}`,
    skip: !isRoot && 'needs root',
  },
  'modes and times change': {
    running: `chmod -R g+rX ${DATA}; find ${DATA} -exec touch -c -d 2001-01-01 {} +`,
  },
  'a backup makes hard links': { running: `cp -al ${DATA} host/mount/linked` },
  'hard links take the place of the files': {
    running: `cp -al ${DATA} host/mount/linked; mv ${DATA} host/mount/old; mv host/mount/linked ${DATA}; rm -r host/mount/old`,
  },
  'a copy takes the place of the stopped member': { stopped: `mv ${DATA} old; cp -a old ${DATA}` },
  'a reset deletes wal and snap': { stopped: `rm -r ${MEMBER}/wal ${MEMBER}/snap`, resets: true },
  'a reset empties wal and snap, with --self-heal': {
    stopped: `rm -r ${MEMBER}/wal/* ${MEMBER}/snap/*`,
    resets: true,
    flags: ['--self-heal'],
  },
  'the .snap file of a restore is deleted': restoreWithoutSnapFile(`"$NODE" "${command('etcdutl')}"`),
  'the .snap file of a restore by Go etcd is deleted': {
    ...restoreWithoutSnapFile(GO_ETCDCTL),
    skip: missing(GO_ETCDCTL),
  },
  'a snapshot is copied to snap/db': {
    running: SAVE,
    stopped: `rm -r ${MEMBER}; mkdir -p ${MEMBER}/snap; cp saved ${MEMBER}/snap/db`,
    once: ['--force-new-cluster'],
  },
};

async function setUp(t: TestContext, flags: readonly string[]) {
  const directory = temporaryDirectory();
  const member = await TestMember.create('m', 'ours', `${directory.path}/${DATA}`);
  const layout = `mount -t tmpfs none "$0"; cd "$0"; mkdir -p volume host/mount wal-volume wal; ${MOUNT}; mount --bind wal-volume wal`;
  const holder = new Child([
    'unshare',
    UNSHARE,
    'sh',
    '-ec',
    `${layout}; cd host; echo ready; exec sleep 3600`,
    directory.path,
  ]);
  t.after(() =>
    member
      .dispose()
      .then(() => holder.end('SIGKILL'))
      .then(directory.dispose),
  );
  await holder.prints('ready');
  const enter = [...(isRoot ? [] : ['-U', '--preserve-credentials']), '-m', '-w', '-t', String(holder.pid)];
  // Without capabilities, owners and modes bind root too.
  member.program = [
    'nsenter',
    ...enter,
    'setpriv',
    '--bounding-set=-all',
    '--inh-caps=-all',
    ...programOf('ours'),
  ];
  const env = {
    ...process.env,
    NODE: process.execPath,
    CLIENT_URL: member.clientURL,
    PEER_URL: member.peerURL,
  };
  return {
    member,
    shell: async (script = ''): Promise<string> =>
      (
        await promisify(execFile)('nsenter', [...enter, 'sh', '-ec', `cd "$0"; ${script}`, directory.path], {
          env,
        })
      ).stdout,
    start(once: readonly string[] = []): Promise<void> {
      member.start([...initialCluster([member]), '--snapshot-count=20', ...flags, ...once]);
      return member.healthy();
    },
  };
}

for (const [name, event] of Object.entries(EVENTS)) {
  if (!(isExhaustive || event.always) || !isSelected(name)) continue;
  test(`a member goes on after ${name}`, { skip: lacksMounts || (event.skip ?? false) }, async (t) => {
    const { member, shell, start } = await setUp(t, event.flags ?? []);
    await start();
    await member.put('before', 'kept', PATIENCE_MS);
    await shell(event.running);
    if (event.back !== undefined) {
      await member.child.prints('files-lost');
      await shell(event.back);
      await member.healthy();
    }
    if (event.stopped !== undefined) {
      await member.end('SIGTERM');
      await shell(event.stopped);
      await start(event.once);
    }

    const value = 'x'.repeat(2 ** 20);
    for (let at = 0; at < 66; at++) await member.put(`after-${at}`, value, PATIENCE_MS);
    assert.match(await shell('find . -name "*.wal"'), /\/0+1-/);
    await member.call('maintenance/defragment', {}, PATIENCE_MS);
    await member.put('after-all', '', PATIENCE_MS);
    await member.end('SIGTERM');
    await start();
    assert.equal(await member.get('before'), event.resets ? undefined : 'kept');
    assert.equal(await member.count('after-'), 67);
    assert.doesNotMatch(member.log, /"fatal"/);
  });
}
