// Prints a tree in the layout and key order of `kubectl get -o yaml`, as tokens that the console can color.
import { sharedLength } from '../bytes.ts';
import type { Mapping, Placeholder, Tree } from './tree.ts';
import { checkLength, floatText, quote, stringText } from './yaml-scalar.ts';

export interface Token {
  readonly kind: 'name' | 'string' | 'literal' | 'punctuation' | Placeholder['kind'];
  readonly text: string;
}

/** A longer key is written after a question mark, on a line of its own. */
const MAX_SIMPLE_KEY_LENGTH = 128;

/** Letters sort after other characters, and runs of digits by their value. Unknown fields come last. */
function compareKeys(a: string | number, b: string | number): number {
  if (typeof a === 'number') return typeof b === 'number' ? a - b : 1;
  if (typeof b === 'number') return -1;
  const at = sharedLength(a, b);
  if (at === a.length || at === b.length) return a.length - b.length;
  const byCode = a.charCodeAt(at) - b.charCodeAt(at);
  const letter = (key: string): number => Number(/\p{L}/u.test(key[at]!));
  if (letter(a) || letter(b)) return letter(a) - letter(b) || byCode;
  let start = at;
  while (/\d/.test(a[start - 1] ?? '')) start--;
  const [first = '', second = ''] = [a, b].map((key) => /^\d*/.exec(key.slice(start))![0]);
  return Number(first) - Number(second) || first.length - second.length || byCode;
}

const isBlock = (tree: Tree): boolean =>
  tree instanceof Map ? tree.size > 0 : Array.isArray(tree) && tree.length > 0;

/**
 * The text has no final line feed.
 * @throws DecodeError if it is too long
 */
export function yamlOf(root: Tree): Token[] {
  const tokens: Token[] = [];
  let length = 0;
  const write = (kind: Token['kind'], text: string): void => {
    length += text.length;
    checkLength(length);
    tokens.push({ kind, text });
  };
  const newline = (indent: number): string => `\n${' '.repeat(indent)}`;

  function writeMapping(mapping: Mapping, indent: number): void {
    for (const [index, key] of [...mapping.keys()].sort(compareKeys).entries()) {
      const value = mapping.get(key) as Tree;
      const name = typeof key === 'number' ? String(key) : quote(key);
      const start = index > 0 ? newline(indent) : '';
      if (String(key).length > MAX_SIMPLE_KEY_LENGTH) {
        write('name', `${start}? ${stringText(String(key), indent + 2, indent + 2)}`);
        write('punctuation', `${newline(indent)}: `);
        writeTree(value, indent + 2);
        continue;
      }
      const inner = Array.isArray(value) ? indent : indent + 2;
      write('name', start + name);
      write('punctuation', `:${isBlock(value) ? newline(inner) : ' '}`);
      writeTree(value, inner, indent + name.length + 2);
    }
  }

  function writeTree(tree: Tree, indent: number, column = indent): void {
    if (typeof tree === 'string') write('string', stringText(tree, column, indent));
    else if (typeof tree === 'number') write('literal', floatText(tree));
    else if (tree === null || typeof tree !== 'object') write('literal', String(tree));
    else if ('kind' in tree) write(tree.kind, tree.text);
    else if (!isBlock(tree)) write('punctuation', Array.isArray(tree) ? '[]' : '{}');
    else if (tree instanceof Map) writeMapping(tree, indent);
    else {
      for (const [index, item] of tree.entries()) {
        write('punctuation', `${index > 0 ? newline(indent) : ''}- `);
        writeTree(item, indent + 2);
      }
    }
  }

  writeTree(root, 0);
  return tokens;
}
