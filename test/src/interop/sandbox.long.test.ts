// A member in a hardened unit. A seccomp filter denies system calls, as systemd's settings do.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { command, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { missing } from '../harness/tools.ts';

/** A rule is a system call, its error and, optionally, the position and the value of an argument. */
type Rule = readonly [call: string, error: string, position?: number, value?: number];

const DENY = `
import ctypes as c, errno, json, os, sys
seccomp = c.CDLL('libseccomp.so.2')
seccomp.seccomp_init.restype = c.c_void_p
ALLOW, ERRNO, EQUAL = 0x7fff0000, 0x50000, 4
rules = c.c_void_p(seccomp.seccomp_init(ALLOW))
for call, error, *argument in json.loads(sys.argv[1]):
    test = (c.c_uint64 * 3)(argument[0] | EQUAL << 32, argument[1]) if argument else None
    number = seccomp.seccomp_syscall_resolve_name(call.encode())
    assert seccomp.seccomp_rule_add_array(rules, ERRNO | getattr(errno, error), number, len(argument) // 2, test) == 0
assert seccomp.seccomp_load(rules) == 0
os.execvp(sys.argv[2], sys.argv[2:])
`;
const [AF_INET, AF_NETLINK] = [2, 16];
const [READ_EXECUTE, READ_WRITE_EXECUTE] = [5, 7];

describe('in a sandbox', { skip: noIsolation || missing('python3', 'curl') }, () => {
  const { path, dispose } = temporaryDirectory();
  after(dispose);
  const run = (rules: readonly Rule[], script: string) =>
    runCommand(...isolated('python3', ['-c', DENY, JSON.stringify(rules), 'sh', '-ec', script]), {
      cwd: path,
      env: { PATH: `${join(command('etcd'), '..')}:${process.env['PATH']}` },
    });

  test('a member serves without the system calls that only supply a convenience', async () => {
    const calls = ['sysinfo', 'getrusage', 'statfs', 'sched_getaffinity', 'capget', 'io_uring_setup'];
    const { code, stdout, stderr } = await run(
      [['socket', 'EAFNOSUPPORT', 0, AF_NETLINK], ...calls.map((call): Rule => [call, 'EPERM'])],
      `mount --bind /dev/null /proc/meminfo
      etcd --peer-auto-tls --listen-peer-urls=https://0.0.0.0:2380 &
      until curl -sf http://127.0.0.1:2379/health; do kill -0 $!; sleep 0.2; done
      mount -t tmpfs none /proc
      curl -sSf http://127.0.0.1:2379/metrics
      curl -sSf http://127.0.0.1:2379/debug/vars
      for method in kv/put kv/range maintenance/defragment; do curl -sSf -d '{"key":"YQ=="}' http://127.0.0.1:2379/v3/$method; done`,
    );
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^etcd_server_has_leader 1$.*"count":"1"/ms);
  });

  test('a start that cannot work names the setting', async () => {
    const noNetwork = await run(
      [['socket', 'EAFNOSUPPORT', 0, AF_INET]],
      'etcd --listen-peer-urls=http://127.0.0.1:2380',
    );
    assert.match(noNetwork.stderr, /"fatal".*RestrictAddressFamilies=/);
    const readOnly = await run([], 'mkdir ro; mount -t tmpfs -o ro none ro; etcd --data-dir ro/data');
    assert.match(readOnly.stderr, /"fatal".*ReadWritePaths=/);
  });

  test('the unit names MemoryDenyWriteExecute if Node.js aborts under it', async () => {
    const unit = readFileSync(join(projectRoot, 'deploy/quorate.service'), 'utf8');
    const script = `ulimit -c 0; ${/^ExecStopPost=-(.*)/m.exec(unit)?.[1]?.replace('/opt/quorate/', projectRoot)}`;
    const rules = ['mprotect', 'pkey_mprotect'].flatMap((call) =>
      [READ_EXECUTE, READ_WRITE_EXECUTE].map((access): Rule => [call, 'EPERM', 2, access]),
    );
    assert.match((await run(rules, script)).stdout, /^<3>.*MemoryDenyWriteExecute=\n$/);
    assert.equal((await run([], script)).stdout, '');
  });
});
