/** dump-logs: prints the WAL of a Quorate or Go etcd member, which may be running. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { hex64 } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { Entry, EntryType, HardState, WalMetadata, WalSnapshot } from '@quorate/proto';
import { currentEntries, scanWal } from '@quorate/recovery';
import { decodeSnapFile, type InspectedRecord, inspectWal, Wal } from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stderr, stdout } from '../cli/output.ts';
import { protoText } from '../go/proto-text.ts';
import { describeEntry, ENTRY_TYPES } from './entry-text.ts';
import { StreamDecoder } from './stream-decoder.ts';

export async function dumpLogs({ args, flags }: Invocation): Promise<void> {
  const dataDir = args[0] ?? flags.string('data-dir');
  if (args.length > 1 || (dataDir === '' && flags.string('wal-dir') === ''))
    throw badArgs('dump-logs requires one data directory');
  checkFlags(flags);
  const walDir = flags.string('wal-dir') || join(dataDir, 'member', 'wal');
  if (!Wal.exists(nodeDisk, walDir))
    throw new ExitError(
      ExitCode.Error,
      `no WAL files in ${walDir}; check the data directory or pass --wal-dir`,
    );
  if (flags.bool('raw')) {
    for (const record of inspectWal(nodeDisk, walDir)) printRecord(record, flags);
    return;
  }
  const firstIndex = printStart(join(dataDir, 'member', 'snap'), flags);
  const scan = scanWal(walDir);
  const { nodeID, clusterID } = scan.metadata;
  const { term, commit, vote } = scan.hardState;
  stdout.write(
    `WAL metadata:\nnodeID=${hex64(nodeID)} clusterID=${hex64(clusterID)} term=${term} commitIndex=${commit} vote=${hex64(vote)}\n`,
  );
  stdout.write(`WAL entries:\nlastIndex=${scan.lastIndex}\n`);
  await printEntries(currentEntries(walDir, scan), firstIndex, flags);
  if (scan.damage?.code === 'TORN_TAIL') stderr.write(`warning: ${scan.damage.message}\n`);
  else if (scan.damage !== undefined) throw scan.damage;
}

function checkFlags(flags: Flags): void {
  const unknown = flags.list('entry-type').find((type) => !ENTRY_TYPES.includes(type.trim()));
  if (unknown !== undefined)
    throw badArgs(`unknown --entry-type ${JSON.stringify(unknown)}; use ${ENTRY_TYPES.join(', ')}`);
  if (flags.changed('start-snap') && flags.changed('start-index'))
    throw badArgs('--start-snap and --start-index cannot be used together');
  const filter = ['start-snap', 'entry-type', 'stream-decoder'].find((name) => flags.changed(name));
  if (flags.bool('raw') && filter !== undefined)
    throw badArgs(`--raw and --${filter} cannot be used together`);
}

/** Prints where the listing starts, and returns its first index. */
function printStart(snapDir: string, flags: Flags): number {
  if (flags.changed('start-index')) {
    stdout.write(`Start dumping log entries from index ${flags.int('start-index')}.\n`);
    return flags.int('start-index');
  }
  const names = existsSync(snapDir) ? readdirSync(snapDir).filter((name) => name.endsWith('.snap')) : [];
  const name = flags.string('start-snap') || names.sort().at(-1);
  const { index, text } =
    name === undefined ? { index: 0, text: 'empty' } : readSnapshot(resolve(snapDir, name));
  stdout.write(`Snapshot:\n${text}\nStart dumping log entries from snapshot.\n`);
  return index + 1;
}

function readSnapshot(path: string): { index: number; text: string } {
  try {
    const { term = 0, index = 0, confState } = decodeSnapFile(readFileSync(path)).metadata ?? {};
    return {
      index,
      text: `term=${term} index=${index} nodes=[${confState?.voters.map((id) => hex64(id)).join(' ') ?? ''}]`,
    };
  } catch (error) {
    throw new ExitError(
      ExitCode.Error,
      `cannot read ${path}: ${(error as Error).message}; --start-index needs no snapshot`,
    );
  }
}

function isInRange({ index }: Entry, firstIndex: number, flags: Flags): boolean {
  return index >= firstIndex && index < (flags.int('end-index') || Number.POSITIVE_INFINITY);
}

async function printEntries(entries: Iterable<Entry>, firstIndex: number, flags: Flags): Promise<void> {
  const wanted = flags.list('entry-type').map((type) => type.trim());
  const command = flags.string('stream-decoder').trim();
  const decoder = command === '' ? undefined : new StreamDecoder(command);
  printRow('term', 'index', [
    'type',
    'data',
    ...(decoder === undefined ? [] : ['decoder_status', 'decoded_data']),
  ]);
  let count = 0;
  for (const entry of entries) {
    if (!isInRange(entry, firstIndex, flags)) continue;
    const { types, text } = describeEntry(entry);
    if (wanted.length > 0 && !types.some((type) => wanted.includes(type))) continue;
    const decoded = (await decoder?.decode(entry.data)) ?? [];
    printRow(entry.term, entry.index, [
      entry.type === EntryType.EntryNormal ? 'norm' : 'conf',
      text,
      ...decoded,
    ]);
    count++;
  }
  decoder?.close();
  stdout.write(`\nEntry types (${wanted.join(',')}) count is : ${count}\n`);
}

function printRow(term: number | string, index: number | string, columns: readonly string[]): void {
  stdout.write(`${[String(term).padStart(4), String(index).padStart(10), ...columns].join('\t')}\n`);
}

function printRecord({ type, data, crc }: InspectedRecord, flags: Flags): void {
  if (type === 'metadata') stdout.write(`Metadata: ${protoText(WalMetadata, WalMetadata.decode(data))}\n`);
  else if (type === 'state') stdout.write(`HardState: ${protoText(HardState, HardState.decode(data))}\n`);
  else if (type === 'snapshot')
    stdout.write(`Snapshot: ${protoText(WalSnapshot, WalSnapshot.decode(data))}\n`);
  else if (type === 'crc') stdout.write(`CRC: ${crc}\n`);
  else if (type === undefined) stdout.write(`Unknown record: ${data.length} bytes\n`);
  else {
    const entry = Entry.decode(data);
    if (isInRange(entry, flags.int('start-index'), flags))
      stdout.write(`Entry: ${protoText(Entry, entry)}\n`);
  }
}
