// Follows the Dockerfile without a container engine. Each stage is a scratch directory, and the host's Node.js stands
// in for the base image.
import assert from 'node:assert/strict';
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isolated } from '../../harness/isolation.ts';
import { projectRoot } from '../../harness/process.ts';
import { check, run, type Scenario } from './scenario.ts';

const STEP_TIMEOUT_MS = 600_000;
const isRoot = process.getuid?.() === 0;

interface Stage {
  readonly root: string;
  readonly env: Record<string, string>;
  cwd: string;
  user?: string;
  volume?: string;
  command?: string[];
}

function linesOf(file: string): string[] {
  const text = readFileSync(join(projectRoot, file), 'utf8').replaceAll('\\\n', '');
  return text.split('\n').filter((line) => /^[^#]/.test(line));
}

/** Copies the source files that .dockerignore admits. */
async function copyContext(target: string): Promise<void> {
  const admitted = linesOf('.dockerignore').flatMap((line) => (line.startsWith('!') ? [line.slice(1)] : []));
  const files = await run('git', ['ls-files', '-zco', '--exclude-standard', ...admitted], {
    cwd: projectRoot,
  });
  for (const file of files.split('\0').filter(Boolean)) cpSync(join(projectRoot, file), join(target, file));
}

async function execute(stage: Stage, instruction: string, text: string): Promise<void> {
  const local = text.replace(/(?<=^|[ =])\//g, `${stage.root}/`);
  switch (instruction) {
    case 'WORKDIR':
      mkdirSync(local, { recursive: true });
      stage.cwd = local;
      return;
    case 'COPY': {
      if (text === '. .') return copyContext(stage.cwd);
      const [, from, source, target] = /^--from=(\S+) (\S+) (\S+)$/.exec(text) ?? [];
      assert.ok(from && source && target, `unsupported: COPY ${text}`);
      mkdirSync(dirname(join(stage.root, target)), { recursive: true });
      return renameSync(join(from, source), join(stage.root, target));
    }
    case 'RUN': {
      // Only root can give a directory to another user.
      const script = isRoot ? local : local.replace(/ -o \d+ -g \d+/, '');
      await run('sh', ['-c', script], { cwd: stage.cwd, env: stage.env, timeoutMs: STEP_TIMEOUT_MS });
      return;
    }
    case 'ENV': {
      const [name = '', value = ''] = local.split('=');
      stage.env[name] = value.replace(`$${name}`, process.env[name] ?? '');
      return;
    }
    case 'USER':
      stage.user = text;
      return;
    case 'VOLUME':
      stage.volume = local;
      return;
    case 'CMD':
      stage.command = JSON.parse(text);
      return;
    default:
      assert.equal(instruction, 'EXPOSE', `unsupported: ${instruction}`);
  }
}

/** @returns the last stage; the others are deleted */
async function build(file: string): Promise<Stage> {
  const stages: Stage[] = [];
  for (const line of linesOf(file)) {
    const [instruction = '', ...words] = line.split(' ');
    if (instruction === 'FROM') {
      const root = resolve(words[2] ?? 'image');
      mkdirSync(root);
      stages.push({ root, cwd: root, env: { npm_config_prefer_offline: 'true' } });
    } else {
      await execute(stages.at(-1) as Stage, instruction, words.join(' '));
    }
  }
  for (const { root } of stages.slice(0, -1)) rmSync(root, { recursive: true });
  return stages.at(-1) as Stage;
}

export const dockerfile: Scenario = {
  title: 'deploy/Dockerfile',
  programs: ['git', 'npm', 'curl', 'setpriv'],
  needsRegistry: true,
  async run() {
    check('its steps succeed');
    const { cwd, env, user = '', volume = '', command = [] } = await build(this.title);

    check('its command serves as an unprivileged user and writes to the volume');
    assert.match(user, /^[1-9]\d*:\d+$/);
    const [uid, gid] = user.split(':');
    const asUser = isRoot ? ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'] : [];
    chmodSync('.', 0o755);
    const script = `set -e; "$@" &
      curl -sf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:2379/health
      etcd --version; etcdctl put greeting hello; etcdctl user add alice:secret; etcdctl get greeting`;
    const printed = await run(...isolated('sh', ['-c', script, '-', ...asUser, ...command]), { cwd, env });
    assert.match(printed, /Quorate Version.*greeting\nhello$/s);
    assert.ok(existsSync(join(volume, 'default.etcd/member/wal')));
  },
};
