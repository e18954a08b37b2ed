// Lists every small change that can be made to a function of the built code.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, relative } from 'node:path';
import { parseSync } from 'oxc-parser';
import { filesUnder } from '../../setup.mjs';

const OPERATOR_PAIRS = [
  ['<', '<='],
  ['>', '>='],
  ['===', '!=='],
  ['&&', '||'],
  ['+', '-'],
  ['*', '/'],
  ['+=', '-='],
];
const OTHER_OPERATOR = new Map(OPERATOR_PAIRS.flatMap((pair) => [pair, pair.toReversed()]));
const OTHER_NAME = new Map([
  ['Math.min', 'Math.max'],
  ['Math.max', 'Math.min'],
]);
/** Calls that only observe. No test can notice that an assertion is missing from correct code. */
const OBSERVER = /^(assert|coverageMark)$|logger\??\.(debug|info|warn|error)$/;

/**
 * @typedef {object} Mutant
 * @property {string} id stays the same while its line does
 * @property {string} file the built file, in which `replacement` takes the place of `start` to `end`
 * @property {string} version the digest of that file
 * @property {import('./scopes.mjs').Area} area
 * @property {number} start
 * @property {number} end
 * @property {string} replacement
 * @property {string} description the place in the source, and the change
 */

/** @type {(text: string | Buffer) => string} */
export const digest = (text) => createHash('sha256').update(text).digest('hex').slice(0, 10);

/** @returns {[object, string][]} the nodes to replace, each with its new text */
function changesOf(node, textOf) {
  if (node.left !== undefined && OTHER_OPERATOR.has(node.operator))
    return [[node, `((${textOf(node.left)}) ${OTHER_OPERATOR.get(node.operator)} (${textOf(node.right)}))`]];
  switch (node.type) {
    case 'IfStatement':
    case 'ConditionalExpression':
      return ['true', 'false'].map((value) => [node.test, value]);
    case 'ExpressionStatement':
      return [[node, ';']];
    case 'UnaryExpression':
      return node.operator === '!' ? [[node, `!${textOf(node)}`]] : [];
    case 'Literal':
      return typeof node.value === 'boolean' ? [[node, String(!node.value)]] : [];
    case 'MemberExpression':
      return OTHER_NAME.has(textOf(node)) ? [[node, OTHER_NAME.get(textOf(node))]] : [];
    default:
      return [];
  }
}

function* walk(node, textOf, isInFunction) {
  const statement = node.type === 'ExpressionStatement' ? node.expression : node;
  const { callee } = statement.type === 'ChainExpression' ? statement.expression : statement;
  if (callee !== undefined && OBSERVER.test(textOf(callee))) return;
  if (isInFunction) yield* changesOf(node, textOf);
  for (const child of Object.values(node).flat())
    if (child?.type !== undefined) yield* walk(child, textOf, isInFunction || node.type.includes('Function'));
}

/** @type {(root: string, file: string, area: Mutant['area']) => Mutant[]} */
function mutantsOf(root, file, area) {
  const text = readFileSync(join(root, file), 'utf8');
  const map = new SourceMap(JSON.parse(readFileSync(join(root, `${file}.map`), 'utf8')));
  const version = digest(text);
  const lines = text.split('\n');
  const textOf = ({ start, end }) => text.slice(start, end);
  const brief = (code) => code.replace(/\s+/g, ' ').slice(0, 120);
  const occurrences = new Map();
  return Array.from(walk(parseSync(file, text).program, textOf, false), ([node, replacement]) => {
    const before = text.slice(0, node.start).split('\n');
    const line = map.findEntry(before.length - 1, before.at(-1).length).originalLine + 1;
    const change = `${brief(textOf(node))} → ${brief(replacement)}`;
    const key = `${file} ${lines[before.length - 1].trim()} ${change}`;
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1);
    const description = `${file.replace(/dist(.*)\.js$/, 'src$1.ts')}:${line}: ${change}`;
    return {
      id: digest(key + occurrences.get(key)),
      file,
      version,
      area,
      start: node.start,
      end: node.end,
      replacement,
      description,
    };
  });
}

/** @type {(root: string, areas: Mutant['area'][]) => Mutant[]} */
export function allMutants(root, areas) {
  return filesUnder(join(root, 'packages'))
    .map((path) => relative(root, path))
    .filter((file) => file.endsWith('.js') && !/\.test\.js$|\/testing\//.test(file))
    .flatMap((file) => areas.flatMap((area) => (area.code.test(file) ? mutantsOf(root, file, area) : [])));
}
