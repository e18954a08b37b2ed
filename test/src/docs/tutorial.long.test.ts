// Runs the commands of the README's cluster, the tutorial and the proxies page exactly as written, in a private network.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { isInstalled } from '../conformance/run-command.ts';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples } from './console-blocks.ts';

const SEPARATOR = '--end-of-command--';
const TIMEOUT_MS = 280_000;
const skip =
  noIsolation || (!['curl', 'dnsmasq'].every((name) => isInstalled(name)) && 'needs curl and dnsmasq');

/** Commands that serve the page's SRV records as the only name server. */
function nameServer(page: string): string[] {
  const records = [...page.matchAll(/^(\S+)\. IN SRV 0 0 (\d+) (\S+)\.$/gm)].map(
    ([, name, port, host]) => `--srv-host=${name},${host},${port}`,
  );
  return [
    'echo nameserver 127.0.0.1 >resolv.conf && mount --bind resolv.conf /etc/resolv.conf || exit',
    `(dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/test/ ${records.join(' ')} >dns.log 2>&1 &)`,
  ];
}

function patternOf(output: string): RegExp {
  return new RegExp(
    `^${output
      .trim()
      .replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
      .replaceAll('…', '.*')}$`,
  );
}

for (const name of ['README.md', 'docs/TUTORIAL.md', 'docs/PROXIES.md']) {
  test(`the commands of ${name} print what it shows`, { skip }, (t) => {
    // readme.test.ts runs the rest of the README.
    const [page = ''] = readFileSync(join(projectRoot, name), 'utf8').split('\n## Use\n');
    const examples = consoleExamples(page);
    assert.ok(examples.length > 0);
    const directory = temporaryDirectory();
    t.after(directory.dispose);
    const script = [
      'exec 2>&1',
      ...nameServer(page),
      ...examples.map(({ command }) => `${command}\necho ${SEPARATOR}`),
    ];
    const { stdout } = spawnSync(...isolated('bash', ['-c', script.join('\n')]), {
      cwd: directory.path,
      env: {
        PATH: `${join(projectRoot, 'bin')}:${dirname(process.execPath)}:${process.env['PATH']}`,
        TMPDIR: directory.path,
      },
      stdio: ['ignore', 'pipe', 'inherit'],
      encoding: 'utf8',
      timeout: TIMEOUT_MS,
      killSignal: 'SIGKILL',
    });
    const outputs = stdout
      .replace(/^bash: .*(Terminated|Killed).*\n/gm, '')
      .split(`${SEPARATOR}\n`)
      .slice(0, -1);
    const mismatches = examples
      .map((example, i) => ({ ...example, printed: outputs[i]?.trim() ?? '(did not finish)' }))
      .filter(({ output, printed }, i) => i <= outputs.length && !patternOf(output).test(printed));
    assert.deepEqual(mismatches, []);
  });
}
