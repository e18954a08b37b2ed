// The startup profile names the functions that a start runs, which are those that the code caches hold. It is committed, because
// no two starts run exactly the same functions, and the build must be reproducible. scripts/build/record-startup.mjs writes it.
import { readFileSync } from 'node:fs';
import { parseSync, visitorKeys } from 'oxc-parser';

export const PROFILE_FILE = new URL('startup-profile.json', import.meta.url);

/** @returns the names of functions, by script */
export const readProfile = () => JSON.parse(readFileSync(PROFILE_FILE, 'utf8'));

const FUNCTION = /^(FunctionDeclaration|(Arrow)?FunctionExpression)$/;

/** A module's own name is left out of its functions' names, so that they can move. */
function nameInside(node, outer) {
  const label = node.key ?? node.left ?? (node.type.endsWith('Expression') ? undefined : node.id);
  const own = node.key?.value ?? label?.name;
  if (typeof own !== 'string') return outer;
  if (own.includes('/')) return own;
  // The bundler numbers names that clash.
  const stable = own.replace(/\d+$/, '');
  return outer === '' || outer.includes('/') ? stable : `${outer}.${stable}`;
}

/** @returns each function's name, such as `Member.start`, and offsets. An anonymous one has the name of what encloses it. */
export function functionsOf(source) {
  const functions = [];
  const visit = (node, outer) => {
    const name = nameInside(node, outer);
    if (FUNCTION.test(node.type)) functions.push({ name, body: node.body.start, end: node.end });
    for (const key of visitorKeys[node.type]) {
      for (const child of Array.isArray(node[key]) ? node[key] : [node[key]]) if (child) visit(child, name);
    }
  };
  visit(parseSync('script.cjs', source).program, '');
  return functions;
}

/** @returns a [line, column] inside each function that has one of the names */
export function positionsOf(source, names) {
  const wanted = new Set(names);
  const lineStarts = Array.from(source.matchAll(/^/gm), ({ index }) => index);
  return functionsOf(source)
    .filter(({ name }) => wanted.has(name))
    .map(({ body }) => {
      const line = lineStarts.findLastIndex((start) => start <= body);
      return [line, body - lineStarts[line]];
    });
}
