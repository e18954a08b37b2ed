/** export and apply. */

import { readFileSync } from 'node:fs';
import { type KeyFile, planApply, plural, readKeyFile, readPrefix, writeKeyFile } from '@quorate/admin';
import { oldGenerationLimitBytes } from '@quorate/host';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { readAllStdin } from '../../cli/stdin.ts';
import { openKeySpace, prefixOf } from '../../edits/open-key-space.ts';
import { reviewAndCommit } from '../../edits/review.ts';
import { CommandContext } from '../context.ts';

export async function exportKeys(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  const context = new CommandContext(invocation, ['yaml']);
  const prefix = prefixOf(context, 'export');
  const format = flags.string('write-out') === 'simple' ? 'yaml' : flags.string('write-out');
  if (format !== 'yaml' && format !== 'json') throw badArgs('export writes yaml or json');
  if (flags.int('rev') < 0) throw badArgs('--rev must not be negative');
  const state = await context.call(
    readPrefix(await openKeySpace(context), prefix, flags.int('rev'), {
      heapBytes: oldGenerationLimitBytes(),
    }),
  );
  const keys = [...state.keys.values()].filter(({ isLeased }) => !isLeased);
  for (const piece of writeKeyFile(prefix, keys, format)) stdout.write(piece);
  const leased = state.keys.size - keys.length;
  const omitted = leased > 0 ? `; left out ${plural(leased, 'leased key')}` : '';
  stderr.write(`Exported ${plural(keys.length, 'key')} at revision ${state.revision}${omitted}.\n`);
}

function loadKeyFile(path: string): KeyFile | undefined {
  try {
    return readKeyFile(path === '-' ? readAllStdin() : readFileSync(path), {
      name: path,
      heapBytes: oldGenerationLimitBytes(),
    });
  } catch (error) {
    throw new ExitError(ExitCode.InvalidInput, `${path}: ${(error as Error).message}`);
  }
}

export async function applyFile(invocation: Invocation): Promise<void> {
  const context = new CommandContext(invocation);
  const [path, ...rest] = context.args;
  if (path === undefined || rest.length > 0) throw badArgs('apply needs one file; - is standard input');
  const file = loadKeyFile(path);
  const prune = context.flags.bool('prune');
  if (file === undefined || (prune && file.values.size === 0)) {
    const advice = prune ? '; to delete a whole prefix, use the del command with --prefix' : '';
    throw new ExitError(ExitCode.InvalidInput, `${path}: the file is empty, so nothing was changed${advice}`);
  }
  const space = await openKeySpace(context);
  const keeps = (key: string): boolean => prune || file.values.has(key);
  const current = await context.call(
    readPrefix(space, file.prefix, 0, { keeps, heapBytes: oldGenerationLimitBytes(), held: file.values }),
  );
  await reviewAndCommit(space, planApply(file, current, { prune }), context.flags);
}
