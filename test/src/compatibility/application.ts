// A user's project, with one build of Quorate installed.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { projectRoot, released } from '../harness/tools.ts';

/** @returns its directory, which is removed after the test */
export function createApplication(t: TestContext, build: string): string {
  const { path, dispose } = temporaryDirectory();
  t.after(dispose);
  const modules = join(path, 'node_modules');
  mkdirSync(modules);
  symlinkSync(build, join(modules, 'quorate'));
  symlinkSync(join(projectRoot, 'node_modules', '@types'), join(modules, '@types'));
  symlinkSync(released('node_modules', 'zod'), join(modules, 'zod'));
  writeFileSync(join(path, 'package.json'), '{ "type": "module" }');
  return path;
}

/** Compiles as the guides do. @returns the errors */
export async function compile(application: string, args: readonly string[]): Promise<string[]> {
  const flags = '--strict --module nodenext --target es2022 --types node --pretty false'.split(' ');
  const tsc = join(projectRoot, 'node_modules', '.bin', 'tsc');
  const { code, stdout, stderr } = await runCommand(tsc, [...flags, ...args], { cwd: application });
  return code === 0 ? [] : `${stdout}${stderr}`.trim().split(/\n(?! )/);
}
