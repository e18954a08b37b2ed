// Indents JSON token by token. Parsing and printing it would round large numbers and drop duplicate names.

export interface JsonToken {
  readonly kind: 'name' | 'string' | 'literal' | 'punctuation';
  readonly text: string;
}

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;
/** Deeper levels are not indented further, so the output stays linear in the input. */
const MAX_INDENT_LEVELS = 32;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The tokens of valid JSON, with line breaks and indentation added to the punctuation. */
export function indentJson(json: string): JsonToken[] {
  let depth = 0;
  const newline = (change: number): string => {
    depth += change;
    return `\n${'  '.repeat(Math.min(depth, MAX_INDENT_LEVELS))}`;
  };
  return (json.match(TOKEN) ?? []).map((text, index, all): JsonToken => {
    if (text === '{' || text === '[') return { kind: 'punctuation', text: text + newline(1) };
    if (text === '}' || text === ']') return { kind: 'punctuation', text: newline(-1) + text };
    if (text === ',') return { kind: 'punctuation', text: text + newline(0) };
    if (text === ':') return { kind: 'punctuation', text: ': ' };
    if (text.startsWith('"')) return { kind: all[index + 1] === ':' ? 'name' : 'string', text };
    return { kind: 'literal', text };
  });
}
