/** record: prints what a member remembers beside its data, and clears the fields that wait for an operator's decision. */
import { hex64 } from '@quorate/base';
import { editRecord } from '@quorate/recovery';
import { CLEARABLE } from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { terminal } from './terminal.ts';

export function record({ args, flags }: Invocation): void {
  const dataDir = flags.string('data-dir');
  if (args.length > 0 || dataDir === '') throw badArgs('name the member with --data-dir');
  const clear = flags.list('clear').map((name) => {
    const field = CLEARABLE.find((one) => one === name);
    if (field === undefined) throw badArgs(`--clear takes ${CLEARABLE.join(', ')}, and not "${name}"`);
    return field;
  });
  const fields = editRecord(dataDir, { clear, reset: flags.bool('reset') }, terminal);
  const withHexIds = (_key: string, value: unknown): unknown =>
    typeof value === 'bigint' ? hex64(value) : value;
  stdout.write(`${JSON.stringify(fields, withHexIds, 2)}\n`);
}
