// Edits and past changes as text. Invisible characters are escaped, so the text is safe on a terminal.
import { diffArrays } from 'diff';
import { type Bytes, escapeBytes, excerptOf, sharedLength } from '../bytes.ts';
import { plural } from '../format.ts';
import type { Edit } from './key-space.ts';
import type { PastChange } from './past-changes.ts';

/** How much is shown of a value that is created or deleted as a whole. */
const [MAX_LINES, MAX_LINE_BYTES] = [20, 200];
/** In a long line, this many bytes are shown on each side of a difference. */
const CONTEXT_BYTES = 80;
/** A comparison takes time quadratic in the number of differing lines or bytes, so it stops at this many. */
const MAX_DIFFERENCES = 500;

/** A run of lines, or of a line's bytes. With neither flag, both versions have it. */
interface Part {
  readonly value: ArrayLike<Bytes>;
  readonly added?: boolean;
  readonly removed?: boolean;
}

/** Beyond `maxEditLength` differences, everything from the first to the last counts as replaced. */
function compare(before: Bytes | Bytes[], after: Bytes | Bytes[], maxEditLength: number): Part[] {
  const head = sharedLength(before, after);
  const rest = Math.min(before.length, after.length) - head;
  let tail = 0;
  while (tail < rest && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [old = [], current = []] = [before, after].map((items) => [
    ...items.slice(head, items.length - tail),
  ]);
  const middle = diffArrays(old, current, { maxEditLength }) ?? [
    { value: old, removed: true },
    { value: current, added: true },
  ];
  return [{ value: before.slice(0, head) }, ...middle, { value: before.slice(before.length - tail) }];
}

const marked = (sign: string, lines: readonly string[]): string[] =>
  lines.map((line) => `    ${sign} ${line}`);

function startOf(value: Bytes): string[] {
  const lines = value.split('\n');
  const shown = lines.slice(0, MAX_LINES).map((line) => excerptOf(line, 0, MAX_LINE_BYTES));
  return lines.length > MAX_LINES
    ? [...shown, `… and ${plural(lines.length - MAX_LINES, 'more line')}`]
    : shown;
}

/** Two versions of a line. Only text that both have is left out. */
function shortenPair(before: Bytes, after: Bytes): [string, string] {
  const length = Math.max(before.length, after.length);
  if (length <= MAX_LINE_BYTES) return [escapeBytes(before), escapeBytes(after)];
  // The square root keeps the time for many short lines in proportion to their size.
  const parts = compare(before, after, Math.min(MAX_DIFFERENCES, Math.sqrt(length)));
  const shorten = (line: Bytes, other: 'added' | 'removed'): string => {
    const excerpts: string[] = [];
    let [start, at] = [0, 0];
    for (const [index, part] of parts.entries()) {
      if (part[other]) continue;
      const from = index === 0 ? 0 : at + CONTEXT_BYTES;
      at += part.value.length;
      const to = index === parts.length - 1 ? at : at - CONTEXT_BYTES;
      if (part.added || part.removed || to - from < CONTEXT_BYTES) continue;
      if (from > start) excerpts.push(excerptOf(line, start, from));
      start = to;
    }
    if (start < line.length) excerpts.push(excerptOf(line, start, line.length));
    return excerpts.join(' ');
  };
  return [shorten(before, 'added'), shorten(after, 'removed')];
}

function replacement(removed: readonly Bytes[], added: readonly Bytes[]): string[] {
  if (removed.length !== added.length)
    return [...marked('-', removed.map(escapeBytes)), ...marked('+', added.map(escapeBytes))];
  const pairs = removed.map((line, at) => shortenPair(line, added[at] as Bytes));
  return ['-', '+'].flatMap((sign, side) =>
    marked(
      sign,
      pairs.map((pair) => pair[side] as string),
    ),
  );
}

function differences(before: Bytes, after: Bytes): string[] {
  const parts = compare(before.split('\n'), after.split('\n'), MAX_DIFFERENCES);
  const linesAt = (at: number): Bytes[] => Array.from(parts[at]!.value);
  return parts.flatMap(({ added, removed }, at) => {
    if (removed) return replacement(linesAt(at), parts[at + 1]?.added ? linesAt(at + 1) : []);
    return added && !parts[at - 1]?.removed ? replacement([], linesAt(at)) : [];
  });
}

/** The key, marked `+`, `~` or `-`. */
export const editHeading = ({ key, before, after }: Edit): string =>
  `${after === undefined ? '-' : before === undefined ? '+' : '~'} ${escapeBytes(key)}`;

/** The heading, and then every difference of an update, or the start of a value that is created or deleted. */
export function describeEdit(edit: Edit): string[] {
  const { before, after } = edit;
  if (before === undefined) return [editHeading(edit), ...marked('+', startOf(after ?? ''))];
  if (after === undefined) return [editHeading(edit), ...marked('-', startOf(before.value))];
  return [editHeading(edit), ...differences(before.value, after)];
}

export function summarizeEdits(edits: readonly Edit[]): string {
  const created = edits.filter(({ before }) => before === undefined).length;
  const deleted = edits.filter(({ after }) => after === undefined).length;
  return `${created} to create, ${edits.length - created - deleted} to update, ${deleted} to delete`;
}

export function describeRevisions(first: number, last: number): string {
  return first === last ? `revision ${first}` : `revisions ${first} to ${last}`;
}

export function describePastChange({ created, overwritten, deleted, prefix }: PastChange): string {
  const counts = Object.entries({ deleted, overwrote: overwritten, created }).filter(
    ([, count]) => count > 0,
  );
  const isOneKey = created + overwritten + deleted === 1;
  const verbs = counts
    .map(([verb, count]) => (isOneKey ? verb : `${verb} ${plural(count, 'key')}`))
    .join(', ');
  return `${verbs} ${isOneKey ? '' : 'under '}"${escapeBytes(prefix)}"`;
}
