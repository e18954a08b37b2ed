// Generates subclasses that override every method of a release's types. A method that became a property fails with TS2425.
import { join } from 'node:path';
import { declarationsOf } from './known-types.ts';

const DECLARATION = /^export (?:declare )?(?:interface|class) (\w+)[ \n][^{]*\{\n(.*?)^\}/gms;
const METHOD_NAME = /^ {4}(?!constructor\b|new\b)(\w+)\??[<(]/gm;

/** A statement that extends `type`, and overrides the methods that `code` declares. */
export function subclassOf(type: string, code: string): string {
  const methods = new Set([...code.matchAll(METHOD_NAME)].map(([, name]) => `${name}(): never { throw 0; }`));
  return methods.size === 0 ? '' : `class _ extends value<new () => ${type}>() { ${[...methods].join(' ')} }`;
}

/** For the candidate's released shapes, most of which a program reaches only through a property of an exported type. */
export function* subclassesOfShapes(baseline: string, candidate: string): Iterable<[string, string]> {
  const known = [...declarationsOf(baseline)]
    .filter(([path]) => /^(server|storage)\//.test(path))
    .flatMap(([, text]) => [...text.matchAll(DECLARATION)]);
  for (const [path, text] of declarationsOf(candidate)) {
    if (!path.includes('/released/')) continue;
    const file = JSON.stringify(join(candidate, 'dist', 'types', path.replace(/\.d\.ts$/, '.js')));
    for (const [, name] of text.matchAll(DECLARATION)) {
      const code = known.flatMap((match) => (match[1] === name ? [match[2]] : [])).join('');
      yield [`overrides the methods of ${name}`, subclassOf(`import(${file}).${name}`, code)];
    }
  }
}
