// Turns the text of an editor into a value that differs from the stored one only where the user changed it.

import { type Bytes, fromText, toEditableText, toText } from '@quorate/admin';
import { diffArrays } from 'diff';
import { isJson } from './json.ts';

const DIFF_TIMEOUT_MS = 500;

/** Replaces the items from `start` up to `end`. */
interface Hunk {
  readonly start: number;
  readonly end: number;
  readonly items: readonly Bytes[];
}

/** If the comparison takes too long, the result is one hunk that replaces everything. */
function hunksOf(before: Bytes[], after: Bytes[]): Hunk[] {
  const parts = diffArrays(before, after, { timeout: DIFF_TIMEOUT_MS });
  if (parts === undefined) return [{ start: 0, end: before.length, items: after }];
  const hunks: Hunk[] = [];
  let at = 0;
  for (const { added, removed, value } of parts) {
    const start = at;
    if (!added) at += value.length;
    if (!added && !removed) continue;
    const previous = hunks.at(-1)?.end === start ? hunks.pop() : undefined;
    const items = (previous?.items ?? []).concat(added ? value : []);
    hunks.push({ start: previous?.start ?? start, end: at, items });
  }
  return hunks;
}

function applyHunks(items: readonly Bytes[], hunks: readonly Hunk[]): Bytes {
  const changed = hunks.map((hunk, index) => {
    return items.slice(hunks[index - 1]?.end ?? 0, hunk.start).join('') + hunk.items.join('');
  });
  return changed.join('') + items.slice(hunks.at(-1)?.end ?? 0).join('');
}

const linesOf = (value: Bytes): Bytes[] => value.match(/[^\n]*\n|[^\n]+/g) ?? [];

/** A text area reports every line ending as LF. This restores those of `original`; a new line follows its neighbor. */
export function fromEditedText(text: string, original: Bytes): Bytes {
  const edited = fromText(text);
  if (!original.includes('\r\n')) return edited;
  const lines = linesOf(original);
  const normalized = lines.map((line) => line.replace('\r\n', '\n'));
  const lastEnded = lines.findLastIndex((line) => line.endsWith('\n'));
  const hunks = hunksOf(normalized, linesOf(edited)).map(({ start, end, items }) => ({
    start,
    end,
    items: items.map((line, index) => {
      const replaced = lines[Math.min(start + index, Math.max(start, end - 1), lastEnded)]!;
      return replaced.endsWith('\r\n') ? line.replace('\n', '\r\n') : line;
    }),
  }));
  return applyHunks(lines, hunks);
}

/** Splits a value into lines, and JSON also after each comma outside a string. */
const fieldsOf = (value: Bytes): Bytes[] =>
  value.match(isJson(value) ? /(?:"[^"\\]*(?:\\.[^"\\]*)*"|[^\n,"])*[\n,]?/g : /[^\n]*\n?/g)!.slice(0, -1);

/** A word or a string, and the `:` or `=` that makes it the name of a field in JSON, YAML, INI, TOML or an env file. */
const WORD = /(?:"([^"\\\n]*(?:\\.[^"\\\n]*)*)"|([^\s"'{}[\],:=]+))('?[ \t]*[:=])?/g;

/** JSON can spell a name with escapes. */
function unquoted(name: Bytes): Bytes {
  const json = `"${toText(name) ?? '\\'}"`;
  return isJson(json) ? fromText(JSON.parse(json)) : name;
}

const namesIn = (items: readonly Bytes[]): Bytes[] =>
  [...items.join('').matchAll(WORD)].flatMap(([, quoted, bare, colon]) =>
    colon ? (bare ?? unquoted(quoted!)) : [],
  );

/** Whether two changes add a field of the same name. Nesting is ignored, which can only turn a merge into a conflict. */
function addsNameTwice(fields: readonly Bytes[], sides: readonly (readonly Hunk[])[]): boolean {
  const [mine, theirs] = sides.map((hunks) =>
    hunks.flatMap(({ start, end, items }) => {
      const replaced = new Set(namesIn(fields.slice(start, end)));
      return namesIn(items).filter((name) => !replaced.has(name));
    }),
  );
  const added = new Set(mine);
  return theirs!.some((name) => added.has(name));
}

const isSameHunk = (a: Hunk, b: Hunk): boolean =>
  a.start === b.start && a.end === b.end && a.items.join('') === b.items.join('');

/**
 * Applies the user's change, from `base` to `mine`, to what another client has stored meanwhile.
 * @returns undefined if the two changes overlap or add the same field, or the values are not text
 */
export function mergeValues(base: Bytes, mine: Bytes, theirs: Bytes): Bytes | undefined {
  if (theirs === base) return mine;
  if (mine === base) return theirs;
  const values = [base, mine, theirs];
  if (values.some((value) => toEditableText(value) === undefined)) return undefined;
  const fields = fieldsOf(base);
  const [myHunks, theirHunks] = [hunksOf(fields, fieldsOf(mine)), hunksOf(fields, fieldsOf(theirs))];
  const onlyMine = myHunks.filter((hunk) => !theirHunks.some((other) => isSameHunk(hunk, other)));
  if (addsNameTwice(fields, [onlyMine, theirHunks])) return undefined;
  const hunks = [...onlyMine, ...theirHunks].sort((a, b) => a.start - b.start || a.end - b.end);
  for (const [index, hunk] of hunks.entries()) {
    const last = hunks[index - 1];
    // If an insertion touches another change, their order is ambiguous.
    const touches = last?.end === hunk.start && (last.start === last.end || hunk.start === hunk.end);
    if (touches || (last !== undefined && last.end > hunk.start)) return undefined;
  }
  const result = applyHunks(fields, hunks);
  return values.every(isJson) && !isJson(result) ? undefined : result;
}
