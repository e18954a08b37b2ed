/** get, put, del, compaction. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { RangeResponse } from '@quorate/proto';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { readAllStdin } from '../../cli/stdin.ts';
import { NumberError, parseInt64 } from '../../go/numbers.ts';
import { RANGE_DELETE_DELAY_MS } from '../../limits.ts';
import { CommandContext } from '../context.ts';
import { deleteRequestOf, putRequestOf, rangeRequestOf } from '../key-requests.ts';
import { decodingPrinter } from '../print/decoded.ts';
import type { Printer } from '../print/printer.ts';
import { noteV2Key } from '../v2-key-note.ts';

export async function get(invocation: Invocation): Promise<void> {
  const request = rangeRequestOf(invocation);
  const context = new CommandContext(invocation);
  if (invocation.flags.bool('print-value-only')) {
    if (!context.printer.simple) throw badArgs('print-value-only is only for `--write-out=simple`');
    context.printer.valueOnly = true;
  }
  if (request.countOnly && context.printer.simple) {
    throw badArgs('--count-only is only for `--write-out=fields` or `--write-out=json`');
  }
  const { flags } = invocation;
  const printer = flags.bool('decode') ? await decodingPrinter(context.printer, flags) : context.printer;
  const client = await context.client();
  if (flags.bool('stream'))
    await context.call(printChunks(client.kv.rangeStream(request, context.limited), printer));
  else printer.get(await context.call(client.kv.range(request, context.limited)));
  await noteV2Key(invocation, context);
}

/** The simple format prints each chunk as it arrives. The others need the header, which comes last. */
async function printChunks(chunks: AsyncIterable<RangeResponse>, printer: Printer): Promise<void> {
  const kept: RangeResponse[] = [];
  for await (const chunk of chunks) {
    if (printer.simple) printer.get(chunk);
    else kept.push(chunk);
  }
  const last = kept.at(-1);
  if (last !== undefined) printer.get({ ...last, kvs: kept.flatMap(({ kvs }) => kvs) });
}

export async function put(invocation: Invocation): Promise<void> {
  const request = putRequestOf(invocation, readAllStdin);
  const context = new CommandContext(invocation);
  const client = await context.client();
  context.printer.put(
    await context.call(client.kv.put(request.key, request.value, request, context.limited)),
  );
}

export async function del(invocation: Invocation): Promise<void> {
  const request = deleteRequestOf(invocation);
  const context = new CommandContext(invocation);
  const client = await context.client();
  if (invocation.args.length === 2 && !invocation.flags.bool('range')) await warnOfRange(invocation.args);
  const response = await context.call(client.kv.deleteRange(request, context.limited));
  context.printer.del(response);
}

/** Warns and pauses, because `del a b` looks like the deletion of two keys but deletes a range. Scripts are not delayed. */
async function warnOfRange(bounds: readonly string[]): Promise<void> {
  const { isatty } = await import('node:tty');
  if (!isatty(0) || !isatty(2)) return;
  stderr.write(
    `Warning: deleting every key in [${bounds.map((key) => JSON.stringify(key)).join(', ')}) in ${RANGE_DELETE_DELAY_MS / 1000} seconds. Press Ctrl-C to cancel, or pass --range to skip this delay.\n`,
  );
  await sleep(RANGE_DELETE_DELAY_MS);
}

export async function compaction(invocation: Invocation): Promise<void> {
  const [text, ...more] = invocation.args;
  if (text === undefined || more.length > 0) throw badArgs('compaction command needs 1 argument');
  let revision: number;
  try {
    revision = Number(parseInt64(text));
  } catch (error) {
    if (!(error instanceof NumberError)) throw error;
    throw new ExitError(ExitCode.Error, error.message);
  }
  const context = new CommandContext(invocation);
  const client = await context.client();
  const request = { revision, physical: invocation.flags.bool('physical') };
  await context.call(client.kv.compact(request, context.limited));
  stdout.write(`compacted revision ${text}\n`);
}
