// Compares Quorate with Go etcd on slow hardware: `.ci/run slowness`. Both run at the same time, so they share any other load.
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isolated } from '../harness/isolation.ts';
import type { MemberKind } from '../harness/member.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { isSelected } from '../harness/settings.ts';
import { CELLS, type Outcome, UNITS } from './cells.ts';

const RUN_CELL = fileURLToPath(new URL('run-cell.js', import.meta.url));
/** The requests of one second, by which the length of an election varies. */
const MARGIN_REQUESTS = 12;
const CELL_TIMEOUT_MS = 180_000;
/** Linux shares the CPU among sessions first, and then within each. Without the privilege, both steps only warn. */
const HIGH_PRIORITY = ['setsid', 'sh', '-c', 'echo -15 >/proc/self/autogroup; exec nice -n -15 "$@"', '-'];

async function run(kind: MemberKind, position: number): Promise<Outcome & { readonly log: string }> {
  const directory = temporaryDirectory();
  const resolver = join(directory.path, 'resolv.conf');
  writeFileSync(resolver, 'nameserver 127.0.0.1\n');
  // Other load must not take a paused member's short turn.
  const priority = CELLS[position]?.[0] === 'CPU pause' ? HIGH_PRIORITY : [];
  const cell = [...priority, process.execPath, RUN_CELL, kind, String(position), directory.path];
  const command = isolated('sh', [
    '-c',
    'mount --bind "$0" /etc/resolv.conf && exec "$@"',
    resolver,
    ...cell,
  ]);
  try {
    const options = { timeout: CELL_TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: 64 << 20 } as const;
    const { stdout, stderr } = await promisify(execFile)(...command, options);
    return { ...(JSON.parse(stdout) as Outcome), log: stderr };
  } finally {
    directory.dispose();
  }
}

function describe({ failed, requests, elections, medianWriteMs }: Outcome): string {
  return `${failed} of ${requests} lost, ${elections} elections, median write ${medianWriteMs} ms`;
}

for (const [position, [resource, amount, group]] of CELLS.entries()) {
  const name = `${resource} ${amount} ${UNITS[resource]} on ${group}`;
  if (!isSelected(name)) continue;
  const [go, ours] = await Promise.all([run('newer-go', position), run('ours', position)]);
  // Followers replace a silent leader by an ordinary election, in which the vote can split once.
  const neededElections = group !== 'the leader' ? 0 : resource === 'sync' ? 1 : 2;
  const passes =
    ours.failed <= go.failed + (go.failed + ours.elections > 0 ? MARGIN_REQUESTS : 0) &&
    ours.elections <= neededElections;
  console.log(`${passes ? 'ok' : 'FAILED'} ${name}. Go etcd: ${describe(go)}. Quorate: ${describe(ours)}.`);
  for (const error of ours.errors) console.log(`  ${error}`);
  if (passes) continue;
  console.error(ours.log);
  process.exitCode = 1;
}
