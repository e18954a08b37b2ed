// Compiles and runs testdata/own-parts.ts. The run on 0.8 shows that the program assumes only what that release does.
import assert from 'node:assert/strict';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { freePort } from '@quorate/base/testing';
import { runCommand } from '../conformance/run-command.ts';
import { needs, projectRoot, released } from '../harness/tools.ts';
import { compile, createApplication } from './application.ts';

const load = (name: string): string =>
  `await import(${JSON.stringify(pathToFileURL(released('0.8', `packages/${name}/dist/index.js`)))})`;

/** The program's clock, disk and store are those of 0.8. */
const MAIN = `
const { systemClock, seededRandom } = ${load('base')};
const { nodeDisk } = ${load('host')};
const { LmdbBackend } = ${load('storage')};
const { ownParts, lostFiles } = await import(process.argv[2]);
const openStore = (directory, options) => new LmdbBackend({ ...options, directory });
const deadline = setTimeout(() => { throw new Error('the program did not finish'); }, 60_000);
await ownParts({ clock: systemClock, random: seededRandom(1), disk: nodeDisk, openStore });
await lostFiles(...process.argv.slice(3));
clearTimeout(deadline);
`;

for (const [name, build] of Object.entries({ '0.8': released('0.8'), 'this build': projectRoot })) {
  test(
    `a program that passes its own parts compiles and runs on ${name}`,
    needs(released('0.8')),
    async (t) => {
      const cwd = createApplication(t, build);
      copyFileSync(join(projectRoot, 'test', 'testdata', 'own-parts.ts'), join(cwd, 'program.ts'));
      writeFileSync(join(cwd, 'main.js'), MAIN);
      assert.deepEqual(await compile(cwd, ['program.ts']), []);
      const urls = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
      const { code, stderr } = await runCommand(process.execPath, ['main.js', './program.js', ...urls], {
        cwd,
      });
      assert.equal(code, 0, stderr);
    },
  );
}
