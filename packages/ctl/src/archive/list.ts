/** archive list: shows what can be restored. It reads only the object names, so it needs no decryption key. */
import { hex64 } from '@quorate/base';
import { type ReadSpan, restorableRanges } from '@quorate/server/internal';
import { localAdvice } from '../cli/advice.ts';
import type { Invocation } from '../cli/command.ts';
import { stdout } from '../cli/output.ts';
import { logWarning } from '../etcdutl/log.ts';
import { type Column, checkFormat, printRecord } from '../etcdutl/print.ts';
import { formatTable } from '../go/table.ts';
import { openArchive, reportingErrors, urlOf } from './open-archive.ts';

const TITLES = ['span', 'cluster', 'history', 'first time', 'last time', 'first revision', 'last revision'];

export function listArchive(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  checkFormat(flags);
  return reportingErrors(async () => {
    const url = urlOf(invocation);
    const rows = (await openArchive(url)).spans.flatMap((span) => rowsOf(span, url));
    if (['simple', 'table'].includes(flags.string('write-out'))) {
      stdout.write(
        formatTable(
          TITLES,
          rows.map((row) => row.map(String)),
        ),
      );
    } else {
      for (const row of rows) printRecord(flags, row.map(columnOf));
    }
  });
}

function rowsOf(span: ReadSpan, url: string): (string | number)[][] {
  const ranges = restorableRanges(span);
  if (ranges.length === 0) logWarning('span has no complete base', { span: span.id });
  else if ((ranges[0]?.last.index ?? 0) < span.end.index) {
    const command = localAdvice('etcdutl', ['archive', 'verify', url, '--span', span.id]);
    logWarning('span lacks objects; the command names them', { span: span.id, command });
  }
  return ranges.map(({ first, last }) => [
    span.id,
    hex64(span.clusterId),
    span.history,
    new Date(first.wallMs).toISOString(),
    new Date(last.wallMs).toISOString(),
    first.revision,
    last.revision,
  ]);
}

function columnOf(value: string | number, at: number): Column {
  const title = TITLES[at] as string;
  const jsonName = title.replace(/ (.)/, (_, letter: string) => letter.toUpperCase());
  return { title, jsonName, field: title.replace(/^./, (letter) => letter.toUpperCase()), value };
}
