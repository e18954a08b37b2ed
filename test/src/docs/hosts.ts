// The hosts on which a test types the commands of a guide. Each has its own network and files (hosts/network.sh).
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { QUORATE_VERSION } from '@quorate/base';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { projectRoot } from '../harness/process.ts';
import { consoleExamples, type Example, patternOf, sectionOf } from './console-blocks.ts';
import { answering, quote, Shell } from './shell.ts';

export const skip =
  noIsolation || (process.getuid?.() !== 0 && 'needs root, to give each host its own users and files');
export const DOCS = join(projectRoot, 'docs');
/** Commands that only look. A person repeats them until the cluster has got there, and so does the test. */
const LOOKS =
  /^(ETCDCTL_\S+ )?(etcdctl (member list|endpoint|get|doctor|alarm list)|etcdutl archive list|journalctl|curl)/;
const LOOK_TIMEOUT_MS = 45_000;

/** @param guide a page under docs/, or `PAGE#Heading` for one of its second-level sections */
export function textOf(guide: string): string {
  const [path = '', heading] = guide.split('#');
  const page = readFileSync(join(DOCS, path), 'utf8');
  const text = heading === undefined ? page : sectionOf(page, heading);
  assert.notEqual(text, '', `there is no ${guide}`);
  return text;
}

export const examplesOf = (guide: string): Example[] => consoleExamples(textOf(guide));

/** Hides what differs between runs, which includes the order in which members are listed. */
function comparable(text: string, command: string): string {
  // How many writes fit into the store depends on when it is measured.
  const lines = (/top --space|del --prefix/.test(command) ? text.replace(/\d+/g, '0') : text)
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replace(/\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d\.\d+/g, 'TIME')
    .replace(/-{4,}/g, '-')
    .replace(/\b[0-9a-f]{10,}\b/g, 'ID')
    .replace(/\b\d+-[0-9a-f]{8}\b/g, 'SPAN')
    .replace(/\b[\d.]+ ?(ms|s|[kKMG]i?B|B)\b/g, 'AMOUNT')
    .replace(/\bindex \d+/g, 'index N')
    .split('\n')
    .map((line) => line.trim().replace(/\s+/g, ' '))
    .filter((line) => line !== '');
  return (/member list|endpoint health|alarm list/.test(command) ? lines.sort() : lines).join('\n');
}

export class Hosts {
  readonly #shell = new Shell(projectRoot, isolated('bash', []));
  /** The IDs that `member list` last printed, by the ID that the guide shows for the same member. */
  readonly #ids = new Map<string, string>();
  readonly #members: readonly string[];

  /** @param members the hosts that the prompt `[all]` stands for */
  constructor(members: readonly string[]) {
    this.#members = members;
  }

  async create(): Promise<void> {
    const script = join(projectRoot, 'test/src/docs/hosts/network.sh');
    const steps = [
      `. ${[script, projectRoot, process.execPath, QUORATE_VERSION].map(quote).join(' ')}`,
      ...[1, 2, 3, 4].map((n) => `add_host m${n} 10.0.0.${n}`),
      'add_host admin 10.0.0.100',
      "on admin 'cp /run/download/* .'",
    ];
    assert.equal(await this.#shell.run(`${steps.join(' && ')} && echo created`), 'created\n');
  }

  /** Runs a command that is not on the page, and that must succeed. */
  async run(hosts: readonly string[], command: string): Promise<void> {
    for (const host of hosts) {
      const printed = await this.#shell.run(`on ${host} ${quote(command)} && echo succeeded`);
      assert.match(printed, /succeeded\n$/, `${host}: ${command}`);
    }
  }

  async type({ host, command, output }: Example): Promise<void> {
    assert.ok(host, `the prompt names no host: ${command}`);
    const typed = command.replace(/\b[0-9a-f]{16}\b/g, (id) => this.#ids.get(id) ?? id);
    for (const one of host === 'all' ? this.#members : [host]) {
      const deadline = performance.now() + (LOOKS.test(command) ? LOOK_TIMEOUT_MS : 0);
      for (;;) {
        const printed = await this.#shell.run(`on ${one} ${quote(answering(typed, output))}`);
        if (patternOf(comparable(output, command)).test(comparable(printed, command))) {
          this.#learnIds(output, printed);
          break;
        }
        assert.ok(
          performance.now() < deadline,
          `[${one}] ${command}\nprinted:\n${printed}\nexpected:\n${output}`,
        );
        await sleep(500);
      }
    }
  }

  #learnIds(shown: string, printed: string): void {
    for (const [, id = '', name] of shown.matchAll(/^(\w{16}), started, (\w+),/gm)) {
      const [, real] = new RegExp(`^(\\w+), started, ${name},`, 'm').exec(printed) ?? [];
      if (real !== undefined) this.#ids.set(id, real);
    }
  }

  end(): Promise<void> {
    return this.#shell.end();
  }
}
