// Collects the type declarations of the package's entry points. The @quorate/* workspaces are not installed with the
// package, so imports of them become relative paths. The declarations count as CommonJS, which both kinds of module
// can import, so a program sees one declaration of each class.
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { root } from '../../setup.mjs';

const SPECIFIER = /(?<=(?:\bfrom |\bimport\(|^import )['"])(?:\.\.?\/|@quorate\/)[^'"]+/gm;

/**
 * A path that a release has shipped must stay. This maps each such path that the entry points no longer reach to the module that
 * replaces it.
 */
const MOVED = JSON.parse(readFileSync(new URL('moved-declarations.json', import.meta.url), 'utf8'));

/** @returns [path under `directory`, text] for each declaration file that the workspaces' indexes reach */
export function declarations(workspaces, directory) {
  const modules = new Set(workspaces.map((name) => `${name}/index`));
  const files = workspaces.map((name) => [
    join(directory, name, 'index.d.mts'),
    "export * from './index.js';\n",
  ]);
  for (const [former, current] of Object.entries(MOVED)) {
    modules.add(current);
    const path = posix.relative(posix.dirname(former), current);
    if (former !== current)
      files.push([join(directory, `${former}.d.ts`), `export * from './${path}.js';\n`]);
  }
  // The set grows during the loop.
  for (const module of modules) {
    const folder = posix.dirname(module);
    const text = readFileSync(join(root, 'packages', `${module.replace('/', '/dist/')}.d.ts`), 'utf8')
      .replace(/^\/\/# sourceMappingURL=.*$/m, '')
      .replace(SPECIFIER, (specifier) => {
        const target = specifier.startsWith('.')
          ? posix.join(folder, specifier.replace(/\.[jt]s$/, ''))
          : `${specifier.slice('@quorate/'.length)}/index`;
        modules.add(target);
        return `./${posix.relative(folder, target)}.js`;
      });
    files.push([join(directory, `${module}.d.ts`), text]);
  }
  return files;
}
