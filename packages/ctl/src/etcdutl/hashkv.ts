/** hashkv: hashes a snapshot's key-values by the same rules as a running member. */
import { hashFile } from '@quorate/recovery';
import type { Invocation } from '../cli/command.ts';
import { badArgs } from '../cli/exit.ts';
import { checkFormat, printRecord } from './print.ts';

export async function hashKv({ args, flags }: Invocation): Promise<void> {
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArgs('hashkv command requires exactly one argument');
  checkFormat(flags);
  const asked = flags.int('rev');
  if (asked < 0) throw badArgs('--rev must not be negative');
  const { hash, compactRevision, hashRevision } = await hashFile(path, asked);
  printRecord(flags, [
    { title: 'hash', field: 'Hash', jsonName: 'hash', value: hash },
    { title: 'hash revision', field: 'Hash revision', jsonName: 'hashRevision', value: hashRevision },
    {
      title: 'compact revision',
      field: 'Compact revision',
      jsonName: 'compactRevision',
      value: compactRevision,
    },
  ]);
}
