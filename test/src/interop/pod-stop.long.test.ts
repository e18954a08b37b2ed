// The chart's preStop hook beside a member that is process 1 of its namespaces, as in a container.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { until } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { launch } from '../harness/launch.ts';
import { command, projectRoot, READY_MESSAGE, temporaryDirectory } from '../harness/process.ts';
import { missing } from '../harness/tools.ts';
import { isRoot } from '../robustness/commands.ts';

const STOP_TIMEOUT_MS = 120_000;
const HANG_ON_SIGNAL = `process.on('SIGWINCH', () => {
  require('fs').writeSync(1, 'hanging');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});`;

async function startPod(t: TestContext) {
  const { path, dispose } = temporaryDirectory();
  writeFileSync(join(path, 'hang.cjs'), HANG_ON_SIGNAL);
  const container = launch(t, 'unshare', [
    ...['--net', '--pid', '--mount-proc', '--kill-child'],
    ...['sh', '-c', 'ulimit -c 0; ip link set lo up && exec "$@"', '-'],
    ...[process.execPath, `--require=${path}/hang.cjs`, command('etcd')],
    ...['--name=q-0', `--data-dir=${path}/data`, '--listen-metrics-urls=http://127.0.0.1:2381'],
  ]);
  t.after(dispose);
  await container.prints(READY_MESSAGE);
  const pid = Number(readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, 'utf8'));
  const exec = (...args: string[]) =>
    launch(t, 'nsenter', [`--target=${pid}`, '--net', '--pid', '--mount', ...args]);
  const hook = (name: string) =>
    exec('env', `POD=${name}`, command('etcdctl'), 'kubernetes', 'pre-stop', 'http://127.0.0.1:2380');
  return { container, pid, exec, hook };
}

const skip = (!isRoot && 'needs root') || noIsolation || missing('nsenter', 'dnsmasq');

describe('a deleted pod', { skip, concurrency: true }, () => {
  test('with a healthy member gets no signal from the hook, and stops on the documented command', async (t) => {
    const { container, exec, hook } = await startPod(t);
    assert.equal(await hook('q-0').ended, 0);
    assert.doesNotMatch(container.output, /received signal/);
    const guide = readFileSync(join(projectRoot, 'docs/KUBERNETES.md'), 'utf8');
    exec('sh', '-c', /`kubectl exec NAME -- (.*?)`/.exec(guide)?.[1] as string);
    assert.equal(await container.ended, 0);
  });

  test('gets no signal if process 1 is not its member', async (t) => {
    const { pid, hook } = await startPod(t);
    process.kill(pid, 'SIGSTOP');
    assert.equal(await hook('q-1').ended, 0);
    assert.match(readFileSync(`/proc/${pid}/status`, 'utf8'), /^State:\s+T/m);
  });

  test('with a stopped process shuts down cleanly', async (t) => {
    const { container, pid, hook } = await startPod(t);
    process.kill(pid, 'SIGSTOP');
    hook('q-0');
    await container.prints('closed etcd server', STOP_TIMEOUT_MS);
  });

  test('with a process that hangs is aborted', async (t) => {
    const { container, pid, hook } = await startPod(t);
    process.kill(pid, 'SIGWINCH');
    await container.prints('hanging');
    hook('q-0');
    await until(() => !container.running, STOP_TIMEOUT_MS);
    assert.notEqual(await container.ended, 0);
  });

  test('learns that its name is gone without upstream DNS, but not from a failure of DNS', async (t) => {
    const { path, dispose } = temporaryDirectory();
    t.after(dispose);
    writeFileSync(
      join(path, 'resolv.conf'),
      'search ns.svc.zone.test svc.zone.test zone.test\nnameserver 127.0.0.1\noptions ndots:5\n',
    );
    writeFileSync(
      join(path, 'ask.mjs'),
      `import { hasLostName } from '${projectRoot}packages/ctl/dist/kubernetes/own-member.js';
      console.log(await hasLostName('here.q.ns.svc'), await hasLostName('gone.q.ns.svc'));`,
    );
    const script = `mount --bind resolv.conf /etc/resolv.conf; "$0" ask.mjs
      dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --local=/zone.test/ --host-record=here.q.ns.svc.zone.test,127.0.0.2
      "$0" ask.mjs`;
    const { stdout, stderr } = await runCommand(...isolated('sh', ['-ec', script, process.execPath]), {
      cwd: path,
    });
    assert.equal(stdout, 'false false\nfalse true\n', stderr);
  });
});
