/** etcdutl: commands that work on files and data directories, without a server. */
import { DiskError, FatalError } from '@quorate/base';
import { BboltError } from '@quorate/storage';
import { ExitCode } from '../cli/exit.ts';
import { stderr } from '../cli/output.ts';
import { runCommandTree } from '../cli/run-tree.ts';
import { dumpLogsFlags, etcdutl } from './command-tree.ts';

/** Runs etcdutl with these arguments; resolves with the exit code. */
export function runEtcdutl(args: readonly string[]): Promise<number> {
  return runCommandTree(etcdutl, args[0] === 'dump-logs' ? args.map(withTwoDashes) : args).catch(report);
}

/** etcd-dump-logs spells its flags with one dash. */
function withTwoDashes(word: string): string {
  return dumpLogsFlags.some(({ name }) => word.split('=')[0] === `-${name}`) ? `-${word}` : word;
}

function report(error: unknown): number {
  // Report I/O errors and invalid file contents. Any other error is a bug, and crashes the process with a stack trace.
  const isOfFiles =
    error instanceof BboltError ||
    error instanceof DiskError ||
    error instanceof FatalError ||
    (error instanceof Error && 'syscall' in error);
  if (!isOfFiles) throw error;
  stderr.write(`Error: ${error.message}\n`);
  return ExitCode.Error;
}
