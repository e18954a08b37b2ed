// The data commands of etcdctl in the v3 API.
import { ok } from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { memberNode } from '../programs.ts';
import { type Contents, FIRST_FOLDER, keyAt, PREFIX } from './inputs.ts';
import { commandMs, type Expected, elapsedMs, everyEvent, everyKey } from './output.ts';
import type { Measure, Site } from './site.ts';

const MIRRORED_KEYS = 1000;
const START_RUNS = 7;
const POLL_MS = 10;
const ARGUMENTS: Readonly<Record<string, (site: Site) => string | Promise<string>>> = {
  KEY: () => keyAt(0),
  PREFIX: () => PREFIX,
  FOLDER: () => FIRST_FOLDER,
  FIRST: ({ contents }) => String(contents.firstRevision),
  LEASE: async ({ client }) => (await client.lease.grant(600)).ID.toString(16),
};

/** @param line the arguments, in which the names of `ARGUMENTS` are replaced */
function command(line: string, expected: (contents: Contents, site: Site) => Expected, stdin = ''): Measure {
  const run = async (site: Site): Promise<number> => {
    const args = await Promise.all(line.split(' ').map((word) => ARGUMENTS[word]?.(site) ?? word));
    return commandMs(site.etcdctl(...args), expected(site.contents, site), { stdin });
  };
  return { name: `etcdctl ${line}`, run };
}

/** A command whose time hardly depends on the store. */
function short(line: string, marker: string, stdin?: string): Measure {
  return { ...command(line, () => ({ marker }), stdin), inputs: ['small'] };
}

async function saveMs(site: Site): Promise<number> {
  const path = site.path('saved.db');
  const ms = await commandMs(site.etcdctl('snapshot', 'save', path), { marker: 'Snapshot saved' });
  ok(statSync(path).size > site.contents.keys * site.contents.valueBytes);
  rmSync(path);
  return ms;
}

async function mirrorMs(site: Site): Promise<number> {
  const { client, contents, server } = site;
  const range = [`--prefix=${FIRST_FOLDER}0`, '--dest-prefix=/mirror/'];
  const [program = '', ...args] = site.etcdctl('make-mirror', ...range, server.url);
  const mirror = spawn(program, args, { stdio: 'ignore', env: {} });
  const exited = once(mirror, 'exit');
  const ms = await elapsedMs(async () => {
    for (; (await client.count('/mirror/')) < Math.min(contents.keys, MIRRORED_KEYS); await sleep(POLL_MS))
      ok(mirror.exitCode === null && mirror.signalCode === null, 'make-mirror exited');
  }).finally(() => mirror.kill('SIGKILL') && exited);
  await client.deletePrefix('/mirror/');
  return ms;
}

/** Deletes the first folder, and times the command that brings it back. */
async function rewriteMs(site: Site, args: (revision: number) => string[], stdin = ''): Promise<number> {
  const { header } = await site.client.kv.deletePrefix(FIRST_FOLDER);
  const line = site.etcdctl(...args((header?.revision ?? 0) - 1), '--yes', '--batches');
  const ms = await commandMs(line, undefined, { stdin });
  await site.checkKeys();
  return ms;
}

function applyMs(site: Site): Promise<number> {
  const [program = '', ...args] = site.etcdctl('export', FIRST_FOLDER);
  const exported = execFileSync(program, args, {
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  return rewriteMs(site, () => ['apply', '-'], exported);
}

export const readingCommands: readonly Measure[] = [
  {
    name: 'node -e 0',
    runs: START_RUNS,
    inputs: ['small'],
    isQuorateOnly: true,
    run: () => commandMs([memberNode, '-e', '0']),
  },
  { ...short('get KEY', PREFIX), inputs: ['small', '1kb', 'tenfold'], runs: START_RUNS },
  command('get --prefix PREFIX', (contents) => everyKey(contents, 'text')),
  command('get --prefix PREFIX -w json', (contents) => everyKey(contents, 'json')),
  command('get --prefix PREFIX --keys-only', ({ keys }) => ({ marker: PREFIX, count: keys })),
  command('watch --prefix PREFIX --rev FIRST', (contents) => everyEvent(contents, 'text')),
  command('watch --prefix PREFIX --rev FIRST -w json', (contents) => everyEvent(contents, 'json')),
  command('endpoint hashkv -w json', () => ({ marker: '"hash":' })),
  { name: 'etcdctl snapshot save', run: saveMs },
  {
    // The output also names the prefix.
    ...command('export FOLDER', (_, { folder }) => ({ ...everyKey(folder, 'text'), count: folder.keys + 1 })),
    isQuorateOnly: true,
  },
];

export const writingCommands: readonly Measure[] = [
  short('put key value', 'OK'),
  short('del missing', '0\n'),
  short('txn', 'SUCCESS', 'version("missing") = "0"\n\nput key value\n\n\n'),
  short('lease grant 600', 'granted'),
  short('lease timetolive LEASE', 'remaining'),
  short('lease keep-alive --once LEASE', 'keepalived'),
  short('lease list', 'found'),
  short('lease revoke LEASE', 'revoked'),
  short('lock name echo held', 'held'),
  {
    ...command('elect name value', () => ({ marker: 'value', isEndless: true })),
    inputs: ['small'],
  },
  { name: `etcdctl make-mirror of up to ${MIRRORED_KEYS} keys`, inputs: ['small', '1kb'], run: mirrorMs },
  { name: 'etcdctl apply of FOLDER', isQuorateOnly: true, run: applyMs },
  {
    name: 'etcdctl undo FOLDER',
    isQuorateOnly: true,
    run: (site) => rewriteMs(site, (revision) => ['undo', FIRST_FOLDER, `--rev=${revision}`]),
  },
  command('defrag', () => ({ marker: 'Finished defragmenting' })),
  { ...command('del --prefix PREFIX', ({ keys }) => ({ marker: `${keys}\n` })), goFailsOn: 'tenfold' },
  {
    name: 'etcdctl compaction --physical',
    // It compacts what the previous measure has deleted.
    goFailsOn: 'tenfold',
    run: async (site) => {
      const revision = String(await site.client.put('key', ''));
      return commandMs(site.etcdctl('compaction', '--physical', revision), { marker: 'compacted revision' });
    },
  },
];
