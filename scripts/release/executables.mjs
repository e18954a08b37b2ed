// Builds the commands as Node.js single executable applications, with their code and addons inside.
//
// They are separate files with their names built in, not links to one file, because installers rename them and extract
// one alone. They and lib/node differ in only a few bytes, so gzip.mjs has to compress their content only once.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { collectAssets } from './assets.mjs';
import { Elf } from './elf.mjs';
import { makePortable } from './portable.mjs';
import { localRuntime } from './runtime.mjs';
import { run } from './tools.mjs';

export const COMMANDS = ['etcd', 'etcdctl', 'etcdutl'];

/** deploy/Dockerfile edits this too. */
const marker = (name) => `QUORATE_COMMAND=${name}`;
const PLACEHOLDER = marker('unnamed');
/** Node.js runs the embedded application if this is followed by 1, and is an ordinary Node.js with 0. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2:';

async function embed(assets, runtime, scratch) {
  const config = {
    executable: runtime,
    main: 'main.cjs',
    output: 'application',
    assets: Object.fromEntries([...assets.keys()].map((path) => [path, path])),
    disableExperimentalSEAWarning: true,
  };
  for (const [path, content] of [
    ...assets,
    [config.main, `${assets.get('loader.js')}loader.runCommand('${PLACEHOLDER}');\n`],
    ['config.json', JSON.stringify(config)],
  ]) {
    mkdirSync(dirname(join(scratch, path)), { recursive: true });
    writeFileSync(join(scratch, path), content);
  }
  await run(await localRuntime(), ['--build-sea=config.json'], scratch);
  const application = readFileSync(join(scratch, config.output));
  rmSync(scratch, { recursive: true });
  new Elf(application).repairSectionAddresses();
  return application;
}

function writeVariant(file, application, text, replacement) {
  const at = application.indexOf(text);
  assert.ok(at !== -1 && !application.includes(text, at + 1), `the executable must contain ${text} once`);
  application.write(replacement.padEnd(text.length), at);
  writeFileSync(file, application, { mode: 0o755 });
  application.write(text, at);
}

/** Writes the commands into an archive's folder, from its lib/, and makes lib/node portable. */
export async function buildExecutables(folder, cpu) {
  const runtime = join(folder, 'lib', 'node');
  const assets = await collectAssets(join(folder, 'lib'), cpu);
  const application = makePortable(await embed(assets, runtime, `${folder}.assets`), cpu);
  for (const name of COMMANDS) writeVariant(join(folder, name), application, PLACEHOLDER, marker(name));
  writeVariant(runtime, application, `${FUSE}1`, `${FUSE}0`);
}
