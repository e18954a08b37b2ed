// Starts simulation-process.mjs from a bundle, which loads three times faster than the packages' modules do, and runs a little faster.
import { fork } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { root } from '../setup.mjs';

process.env.QUORATE_OVERWRITE_RELEASED ??= '1';

// Bundles lie in the project, to find the libraries.
mkdirSync(join(root, '.cache'), { recursive: true });
const scratch = mkdtempSync(join(root, '.cache', 'simulator-'));
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

/** The assertions of these files would catch some mutations first, and so hide whether a checker does. */
const ASSERTED =
  /packages.(raft.dist.(leader|follower|feed)|server.dist.member.log.(log-driver|state-machine|write-rules))\.js$/;
const withoutAssertions = (path, text) => ({
  contents: ASSERTED.test(path) ? text.replace(/\bassert\(/g, 'void (') : text,
});

/** @returns the path of a bundle of the built packages, with the mutation if one is given */
export async function bundleSimulator(mutation) {
  const outfile = join(mkdtempSync(join(scratch, 'run-')), 'simulator.mjs');
  const plugins = [];
  if (mutation) {
    const parts = readFileSync(join(root, 'packages', mutation.file), 'utf8').split(mutation.find);
    if (parts.length !== 2) throw new Error(`its target text must occur exactly once in ${mutation.file}`);
    const filter = new RegExp(`packages.${mutation.file.replaceAll('/', '.')}$`);
    const contents = parts.join(mutation.replace);
    plugins.push({
      name: 'mutation',
      setup({ onLoad }) {
        onLoad({ filter }, ({ path }) => withoutAssertions(path, contents));
        onLoad({ filter: ASSERTED }, ({ path }) => withoutAssertions(path, readFileSync(path, 'utf8')));
      },
    });
  }
  // Every bare import except `@quorate/…`. esbuild's filters have no lookahead, and each match costs a round trip.
  const filter = /^([^./@]|@[^q])/;
  const library = () => ({ external: true, sideEffects: false });
  plugins.push({ name: 'libraries', setup: ({ onResolve }) => onResolve({ filter }, library) });
  await build({
    stdin: { contents: "import './scripts/test/simulation-process.mjs'", resolveDir: root },
    outfile,
    plugins,
    bundle: true,
    format: 'esm',
    platform: 'node',
    logLevel: 'silent',
  });
  return outfile;
}

/** A bug can make a member loop forever, while virtual time stands still. */
const RUN_TIMEOUT_MS = 180_000;

/** A clock that stands still while the process waits for a core, as it mostly does at CI's low priority. Only Linux reports that. */
function ownTimeMs(pid) {
  try {
    return performance.now() - Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[1]) / 1e6;
  } catch {
    return performance.now();
  }
}

/** A process that runs one seed at a time. If it exits or hangs during a seed, the result has a violation of the checker `process`. */
export function forkSimulator(bundle, execArgv) {
  const child = fork(bundle, { execArgv, env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined } });
  const run = (seed, settings) =>
    new Promise((resolve) => {
      const deadlineMs = ownTimeMs(child.pid) + RUN_TIMEOUT_MS;
      const timer = setInterval(() => ownTimeMs(child.pid) > deadlineMs && child.kill('SIGKILL'), 1000);
      const onExit = () => {
        clearInterval(timer);
        const message = child.killed
          ? `the seed did not end within ${RUN_TIMEOUT_MS / 1000} s`
          : `the process exited: ${child.signalCode ?? child.exitCode}`;
        const violation = { checker: 'process', message, atMs: 0 };
        resolve({ seed, violation, virtualMs: 0, events: 0, counts: [], marks: [], timeline: [] });
      };
      child.once('exit', onExit);
      child.once('message', (result) => {
        clearInterval(timer);
        child.off('exit', onExit);
        resolve(result);
      });
      child.send({ seed, settings }, (error) => error && onExit());
    });
  return { child, run };
}
