// Runs the commands of each operations page in one shell, on free ports, and compares what they print.
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { GO_ETCD, hasGoEtcd } from '../harness/cluster.ts';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples } from './console-blocks.ts';

const COMMAND_TIMEOUT_MS = 60_000;

/** A shell that runs one command after the other. */
class Shell {
  readonly #process: ChildProcessWithoutNullStreams;
  #output = '';
  #serial = 0;

  constructor(directory: string) {
    this.#process = spawn('bash', [], { cwd: directory, stdio: 'pipe', detached: true });
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
      });
    }
  }

  /** Runs a command. @returns what it printed, job messages of the shell left out */
  async run(command: string): Promise<string> {
    const marker = `--done-${this.#serial++}--`;
    this.#output = '';
    this.#process.stdin.write(`${command}\necho ${marker}\n`);
    const deadline = performance.now() + COMMAND_TIMEOUT_MS;
    while (!this.#output.includes(marker)) {
      if (performance.now() > deadline) throw new Error(`no end of: ${command}\n${this.#output}`);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    return this.#output
      .replace(`${marker}\n`, '')
      .split('\n')
      .filter((line) => !/^\[\d+\]|^bash: line \d+: .*(Killed|Terminated)/.test(line))
      .join('\n');
  }

  /** Ends the shell and everything that it started. */
  async end(): Promise<void> {
    process.kill(-(this.#process.pid as number), 'SIGKILL');
    await new Promise((resolve) => this.#process.once('exit', resolve));
  }
}

/** Ids differ with the ports, and so does the order of members. */
function withoutIds(text: string): string {
  return text
    .replace(/ *\b[0-9a-f]{14,16}\b/g, (found) => (found.startsWith(' ') ? ' ID' : 'ID'))
    .replace(
      /(ETCD_INITIAL_CLUSTER=")([^"]*)"/g,
      (_all, head: string, list: string) => `${head}${list.split(',').sort().join(',')}"`,
    )
    .trim();
}

/** The archive's commands print times, log positions, random IDs and absolute paths. */
function withoutArchiveDetails(text: string, directory: string): string {
  return [realpathSync(directory), directory, realpathSync(projectRoot)]
    .reduce((rest, path) => rest.replaceAll(path, '/srv/quorate'), text)
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replace(/\(index \d+\)/g, '(index N)')
    .replace(/span \d+-[0-9a-f]{8}\b/g, 'span SPAN')
    .replace(/\(cluster \w+, history \w+\)/g, '(cluster ID, history ID)');
}

for (const [page, commands] of Object.entries({
  'OPERATIONS.md': 20,
  'BACKUP.md': 20,
  'reference/STORAGE.md': 8,
  'MIGRATION.md': 5,
})) {
  test(`the commands of ${page} print what it shows`, { timeout: 180_000 }, (t) =>
    runPage(t, page, commands),
  );
}

async function runPage(t: TestContext, page: string, commands: number): Promise<void> {
  const found = consoleExamples(readFileSync(join(projectRoot, 'docs', page), 'utf8'));
  assert.ok(found.length > commands, 'the page has examples');
  const directory = temporaryDirectory();
  symlinkSync(join(projectRoot, 'bin'), join(directory.path, 'bin'));
  const ports = new Map<string, string>();
  for (const { command } of found) {
    for (const [, port = ''] of command.matchAll(/127\.0\.0\.1:(\d+)/g)) {
      if (!ports.has(port)) ports.set(port, String(await freePort()));
    }
  }
  const back = new Map([...ports].map(([shown, real]) => [real, shown]));
  const translate = (text: string, table: ReadonlyMap<string, string>): string =>
    text.replace(/127\.0\.0\.1:(\d+)/g, (all, port: string) => `127.0.0.1:${table.get(port) ?? all}`);

  const comparable = (text: string): string =>
    withoutIds(page === 'BACKUP.md' ? withoutArchiveDetails(text, directory.path) : text);

  const shell = new Shell(directory.path);
  try {
    for (const { command, output } of found) {
      if (!hasGoEtcd && command.includes(GO_ETCD)) {
        t.diagnostic(`skipped, because Go etcd is not installed: ${command}`);
        continue;
      }
      const printed = await shell.run(translate(command, ports));
      assert.equal(comparable(translate(printed, back)), comparable(output), command);
    }
  } finally {
    await shell.end();
    directory.dispose();
  }
}
