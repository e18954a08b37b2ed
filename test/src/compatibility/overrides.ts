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
  const declarations = [...declarationsOf(baseline)];
  const bodiesOf = (name: string | undefined, folder: RegExp): string[] =>
    declarations
      .filter(([path]) => folder.test(path))
      .flatMap(([, text]) => [...text.matchAll(DECLARATION)])
      .flatMap(([, found, body = '']) => (found === name ? [body] : []));
  for (const [path, text] of declarationsOf(candidate)) {
    if (!path.includes('/released/')) continue;
    const file = JSON.stringify(join(candidate, 'dist', 'types', path.replace(/\.d\.ts$/, '.js')));
    for (const [, name] of text.matchAll(DECLARATION)) {
      // If the baseline has a shape, its programs never saw the internal type of that name.
      const shapes = bodiesOf(name, /\/released\//);
      const code = (shapes.length > 0 ? shapes : bodiesOf(name, /^(server|storage)\//)).join('');
      yield [`overrides the methods of ${name}`, subclassOf(`import(${file}).${name}`, code)];
    }
  }
}
