// Rolls the type declarations of each entry point into one file. They count as CommonJS, which both kinds of module can import,
// and an entry point imports those before it, so a program sees one declaration of each class.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../setup.mjs';

const packages = join(root, 'packages');
const rollupOf = (name) => join(root, '.cache', 'types', `${name}.d.ts`);
/** The files that the last rollup has read. */
const INPUTS = join(root, '.cache', 'types', 'inputs.json');
const entryOf = (name) => join(packages, name, 'dist', 'index.d.ts');

/** A rollup takes seconds, and few changes affect it. */
function isCurrent() {
  if (!existsSync(INPUTS)) return false;
  const builtMs = statSync(INPUTS).mtimeMs;
  const isUnchanged = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs < builtMs;
  return [new URL(import.meta.url), ...JSON.parse(readFileSync(INPUTS, 'utf8'))].every(isUnchanged);
}

async function rollUp(entryPoints) {
  const { CompilerState, Extractor, ExtractorConfig } = await import('@microsoft/api-extractor');
  const compilerOptions = {
    module: 'nodenext',
    lib: ['esnext'],
    strict: true,
    types: ['node'],
    skipLibCheck: true,
  };
  const configs = entryPoints.map((name, position) =>
    ExtractorConfig.prepare({
      packageJsonFullPath: join(packages, name, 'package.json'),
      configObject: {
        projectFolder: root,
        mainEntryPointFilePath: entryOf(name),
        bundledPackages: readdirSync(packages)
          .filter((other) => !entryPoints.slice(0, position).includes(other))
          .map((other) => `@quorate/${other}`),
        newlineKind: 'lf',
        compiler: { overrideTsconfig: { compilerOptions, files: entryPoints.map(entryOf) } },
        dtsRollup: { enabled: true, untrimmedFilePath: rollupOf(name) },
        // The comments are not TSDoc, and most types that the exports use are not exported.
        messages: {
          tsdocMessageReporting: { default: { logLevel: 'none' } },
          extractorMessageReporting: { default: { logLevel: 'none' } },
          compilerMessageReporting: { default: { logLevel: 'error' } },
        },
      },
    }),
  );
  const compilerState = CompilerState.create(configs[0]);
  // Standard output belongs to the caller, such as `npm pack --json`.
  const messageCallback = (message) => {
    message.handled = true;
    if (message.logLevel === 'error') throw new Error(message.formatMessageWithLocation(root));
  };
  for (const config of configs) Extractor.invoke(config, { compilerState, messageCallback });
  writeFileSync(
    INPUTS,
    JSON.stringify(compilerState.program.getSourceFiles().map(({ fileName }) => fileName)),
  );
}

/** @returns [path under `directory`, text] for each declaration file */
export async function declarations(entryPoints, directory) {
  if (!isCurrent()) await rollUp(entryPoints);
  return entryPoints.flatMap((name) => [
    [join(directory, `${name}.d.mts`), `export * from './${name}.js';\n`],
    [
      join(directory, `${name}.d.ts`),
      readFileSync(rollupOf(name), 'utf8').replace(/'@quorate\/(\w+)'/g, "'./$1.js'"),
    ],
  ]);
}
