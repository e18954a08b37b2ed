// Edits and past changes as text. Invisible characters are escaped, so the text is safe on a terminal.
import { type Bytes, escapeBytes, excerptOf, sharedLength } from '../bytes.ts';
import { plural } from '../format.ts';
import type { Edit } from './key-space.ts';
import type { PastChange } from './past-changes.ts';

const MAX_LINES_PER_SIDE = 20;
const MAX_LINE_BYTES = 200;
/** For a long line, this many bytes are shown before its first difference. */
const CONTEXT_BYTES = 40;

function side(sign: string, lines: readonly Bytes[], skippedBytes: number): string[] {
  const shown = lines.slice(0, MAX_LINES_PER_SIDE).map((line, index) => {
    const start = index === 0 && line.length > MAX_LINE_BYTES ? skippedBytes : 0;
    return `    ${sign} ${excerptOf(line, start, start + MAX_LINE_BYTES)}`;
  });
  const hidden = lines.length - shown.length;
  return hidden > 0 ? [...shown, `    ${sign} … and ${plural(hidden, 'more line')}`] : shown;
}

/** The key, marked `+`, `~` or `-`, and then the lines of its value that differ. */
export function describeEdit({ key, before, after }: Edit): string[] {
  const [removed, added] = [before?.value.split('\n') ?? [], after?.split('\n') ?? []];
  const head = sharedLength(removed, added);
  const tail = sharedLength(removed.slice(head).reverse(), added.slice(head).reverse());
  const skippedBytes = Math.max(0, sharedLength(removed[head] ?? '', added[head] ?? '') - CONTEXT_BYTES);
  return [
    `${after === undefined ? '-' : before === undefined ? '+' : '~'} ${escapeBytes(key)}`,
    ...side('-', removed.slice(head, removed.length - tail), skippedBytes),
    ...side('+', added.slice(head, added.length - tail), skippedBytes),
  ];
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
