// Writes the file of `etcdctl export`. The output depends on the keys and values alone, so it suits version control.
// A YAML library's emitter would choose forms that editors damage, such as block text with trailing blanks, so the few
// forms that are used are chosen here.
import { type Bytes, toText } from '../bytes.ts';

export type KeyFileFormat = 'yaml' | 'json';

/** Characters that an editor would hide or rewrite. */
const INVISIBLE = /[^\P{Z} ]|[^\P{C}\n\t]/u;
/** Text that every YAML parser reads as this string. */
const PLAIN = /^(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z/_](?:[\w./@+=-]|[: ](?=[\w/]))*$/i;
/** White space that block text would need indicators for, or that editors trim. */
const FRAGILE_SPACE = /^\s|[ \t](?:\n|$)|\n\n$/;
/** YAML limits a key that has no `?` before it to 1024 characters. */
const MAX_IMPLICIT_KEY_LENGTH = 1000;

/** Undefined for binary data. */
function textOf(bytes: Bytes): string | undefined {
  const text = toText(bytes);
  return text === undefined || /[^\P{Cc}\n\r\t]/u.test(text) ? undefined : text;
}

/** A string that is valid in both JSON and YAML. */
function doubleQuoted(text: string): string {
  return JSON.stringify(text).replace(new RegExp(INVISIBLE, 'gu'), (character) =>
    character.replace(/[\s\S]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );
}

function yamlScalar(text: string): string {
  if (PLAIN.test(text)) return text;
  const readsBetter = /["\\]/.test(text) && !/['\n\t]/.test(text) && !INVISIBLE.test(text);
  return readsBetter ? `'${text}'` : doubleQuoted(text);
}

function yamlValue(bytes: Bytes): string {
  const text = textOf(bytes);
  if (text === undefined) return `{ base64: "${btoa(bytes)}" }`;
  if (!/\n[^\n]/.test(text) || FRAGILE_SPACE.test(text) || INVISIBLE.test(text)) return yamlScalar(text);
  const lines = text.replace(/\n$/, '').replace(/^(?=.)/gm, '    ');
  return `${text.endsWith('\n') ? '|' : '|-'}\n${lines}`;
}

function yamlEntry(key: string, value: Bytes): string {
  const name = yamlScalar(key);
  return `  ${name.length > MAX_IMPLICIT_KEY_LENGTH ? `? ${name}\n  ` : name}: ${yamlValue(value)}`;
}

function jsonValue(bytes: Bytes): string {
  const text = textOf(bytes);
  return text === undefined ? `{ "base64": "${btoa(bytes)}" }` : doubleQuoted(text);
}

/** The file, in pieces. @param keys in key order */
export function* writeKeyFile(
  prefix: Bytes,
  keys: Iterable<{ readonly key: Bytes; readonly value: Bytes }>,
  format: KeyFileFormat,
): Generator<string> {
  const sections = { keys: [] as [string, Bytes][], base64Keys: [] as [string, Bytes][] };
  for (const { key, value } of keys) {
    const text = textOf(key);
    sections[text === undefined ? 'base64Keys' : 'keys'].push([text ?? btoa(key), value]);
  }
  yield format === 'yaml' ? `prefix: ${yamlValue(prefix)}\n` : `{\n  "prefix": ${jsonValue(prefix)}`;
  for (const [name, entries] of Object.entries(sections)) {
    if (entries.length === 0 && name !== 'keys') continue;
    if (format === 'yaml') {
      yield `${name}:\n`;
      for (const [key, value] of entries) yield `${yamlEntry(key, value)}\n`;
      continue;
    }
    yield `,\n  "${name}": {`;
    for (const [index, [key, value]] of entries.entries()) {
      yield `${index === 0 ? '' : ','}\n    ${doubleQuoted(key)}: ${jsonValue(value)}`;
    }
    yield '\n  }';
  }
  if (format === 'json') yield '\n}\n';
}
