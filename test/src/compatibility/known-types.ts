// Rewrites a release's declarations into what its users' programs assume, in a form that the compiler can compare with another build's.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const NOMINAL = /^(export )?declare (?:(?:abstract )?class (\w+)|const (\w+)(?=: unique symbol))/gm;
/** A method with its continuation lines, and the overloads that follow it. */
const METHOD = /^( {4}(?:static )?(?!constructor\b|new\b)\w+\??)[<(].*\n(?:(?: {5}| {4}[}\]]|\1[<(]).*\n)*/gm;

export function declarationsOf(build: string): Map<string, string> {
  const types = join(build, 'dist', 'types');
  const paths = readdirSync(types, { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.d.ts'),
  );
  return new Map(paths.map((path) => [path, readFileSync(join(types, path), 'utf8')]));
}

/** The compiler lets a method's parameter become narrower, but not that of a property's call signature. */
function asProperty(method: string, head: string): string {
  // A nested type cannot refer to `this`.
  if (/\bthis\b/.test(method)) return method;
  return `${head}: {\n${`\n${method}`.replaceAll(`\n${head}`, '\n')}};\n`;
}

/**
 * A program gets its instances of a class from the build that it runs on. So each class `X` of the baseline becomes `X$`, which has
 * its public members, and `X` means the candidate's class. The same goes for unique symbols.
 */
export function writeKnownTypes(baseline: string, candidate: string, directory: string): void {
  const homes = [...declarationsOf(candidate)].flatMap(([path, text]) =>
    [...text.matchAll(NOMINAL)]
      .filter((match) => match[1])
      .map((match) => ({ path, name: match[2] ?? match[3] })),
  );
  // A class with a released type is declared again there, as a class or an interface.
  const releasedHomes = [...declarationsOf(candidate)]
    .filter(([path]) => path.includes('/released/'))
    .flatMap(([path, text]) =>
      [...text.matchAll(/^export (?:interface|declare class) (\w+)/gm)].map(([, name]) => ({ path, name })),
    );
  for (const [path, text] of declarationsOf(baseline)) {
    const link = (
      head: string,
      exported: string | undefined,
      className?: string,
      symbol?: string,
    ): string => {
      const name = className ?? symbol;
      const namesakes = homes.filter((home) => home.name === name);
      const home =
        releasedHomes.find((one) => one.name === name) ??
        namesakes.find((one) => one.path === path) ??
        namesakes.find((one) => one.path.split('/')[0] === path.split('/')[0]) ??
        namesakes[0];
      if (exported === undefined || home === undefined) return `export { ${name} as ${name}$ };\n${head}`;
      const file = join(candidate, 'dist', 'types', home.path.replace(/\.d\.ts$/, '.js'));
      return `import { ${name} } from ${JSON.stringify(file)};\nexport { ${name} };\n${head}$`;
    };
    const known = text
      .replace(/^ *\/\*\*[\s\S]*?\*\/\n?/gm, '')
      .replace(/^ +(#private;|private (?!constructor).*)\n/gm, '')
      // In 0.9 it narrows a method's parameter, which `asProperty` would make an error.
      .replace('extends StrictLoginRequest', "extends Omit<StrictLoginRequest, 'log'>")
      .replace(METHOD, asProperty)
      .replace(NOMINAL, link);
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), known);
  }
}
