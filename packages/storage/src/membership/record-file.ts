// The file `member/record`: a line with the format, a line of JSON, and a line with the JSON's CRC-32C. The server defines its
// fields. The encoding is here because `etcdutl snapshot restore` writes a record without loading a server.
//
// Releases up to 0.10 kept each field in a file of its own, and would take a directory without those files for one that has nothing
// to remember. Two of the names therefore stay, with contents that make those releases exit.
import {
  type Disk,
  FatalError,
  hex64,
  isBadSector,
  joinPath,
  readWholeFile,
  utf8Bytes,
  utf8Text,
} from '@quorate/base';
import { crc32c, writeFileDurably } from '@quorate/host';
import type { History } from './history.ts';

const FORMAT = 1;

export interface StoredHistory {
  /** With `clusterId`, identifies the WAL that the record describes. Go etcd leaves the record behind when it creates a new WAL. */
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly history: History;
  /** The index of the last bootstrap entry, which each founding or restored member writes locally; 0 for any other member. */
  readonly originIndex: number;
}

const WAY_BACK =
  'A later release of Quorate has upgraded this data directory. Start that release. To go back to this one, replace the member ' +
  'or restore a snapshot, as docs/UPGRADE.md of the later release describes';

/**
 * Every start and every offline command of 0.3 to 0.10 refuses a `history` in a newer format. A start reads `refill.json` before
 * that, and prints a member ID that it cannot parse, which is how the operator learns the way back.
 */
const GUARDS = {
  history: `quorate-history 2\n${WAY_BACK}\n`,
  'refill.json': `${JSON.stringify({ memberId: `none. ${WAY_BACK}` })}\n`,
} as const;

/** The other files of releases up to 0.10. */
const REPLACED = [
  'terms',
  'superseded',
  'catch-up',
  'home',
  'forced',
  'recovered-from',
  'recovery-points',
  'former-peers',
  'go-disputes',
  'witness',
  'archive-point',
  'recovering',
] as const;

export type EarlierFile = keyof typeof GUARDS | (typeof REPLACED)[number];

/** The names in `member` that hold a record, in any release's format. */
export const RECORD_FILES: readonly string[] = ['record', ...Object.keys(GUARDS), ...REPLACED];

export function recordPath(memberDir: string): string {
  return joinPath(memberDir, 'record');
}

/** IDs are written as `0x` and hexadecimal digits, because JSON.parse would round them as numbers. No other string has that form. */
export function encodeRecord(fields: object): Uint8Array {
  const json = JSON.stringify(fields, (_key, value: unknown) =>
    typeof value === 'bigint' ? `0x${hex64(value)}` : value,
  );
  return utf8Bytes(`quorate-record ${FORMAT}\n${json}\n${crc32c(utf8Bytes(json))}\n`);
}

/** Undefined if the bytes are damaged. @throws FatalError for a newer format */
export function decodeRecord(path: string, bytes: Uint8Array): object | undefined {
  const [heading = '', json = '', checksum] = utf8Text(bytes).split('\n');
  const format = Number(/^quorate-record (\d+)$/.exec(heading)?.[1]);
  if (format > FORMAT) {
    throw new FatalError(
      `${path} has format ${format}, and this version of Quorate reads format ${FORMAT}. Use the version that wrote it`,
    );
  }
  if (format !== FORMAT || json === '' || checksum !== String(crc32c(utf8Bytes(json)))) return undefined;
  return JSON.parse(json, (_key, value: unknown) =>
    typeof value === 'string' && /^0x[0-9a-f]+$/.test(value) ? BigInt(value) : value,
  ) as object;
}

function readIfPresent(disk: Disk, path: string): Buffer | undefined {
  return disk.stat(path) && Buffer.from(readWholeFile(disk, path));
}

/** Undefined if the file is missing, or is only a guard. @throws DiskError */
export function readEarlierFile(disk: Disk, memberDir: string, name: EarlierFile): Buffer | undefined {
  const bytes = readIfPresent(disk, joinPath(memberDir, name));
  return bytes?.includes(WAY_BACK.slice(0, WAY_BACK.indexOf('.'))) === true ? undefined : bytes;
}

/** Empty after a bad sector. A guard holds no data, so one that is damaged is only written again. */
function guardText(read: () => Buffer | undefined): string {
  try {
    return String(read() ?? '');
  } catch (error) {
    if (!isBadSector(error)) throw error;
    return '';
  }
}

/** An earlier release can run while its `history` is in place, so its files are then newer than any record. */
function hasEarlierHistory(disk: Disk, memberDir: string): boolean {
  return guardText(() => readEarlierFile(disk, memberDir, 'history')).startsWith('quorate-history 1\n');
}

/** Whether `member/record` is in force. Otherwise the files of earlier releases are, if there are any. @throws DiskError */
export function hasRecord(disk: Disk, memberDir: string): boolean {
  return disk.stat(recordPath(memberDir)) !== undefined && !hasEarlierHistory(disk, memberDir);
}

/** Whether the last step of a migration is done, and no earlier release has written here since. @throws DiskError */
export function isMigrated(disk: Disk, memberDir: string): boolean {
  return (
    hasRecord(disk, memberDir) &&
    Object.entries(GUARDS).every(
      ([name, text]) => guardText(() => readIfPresent(disk, joinPath(memberDir, name))) === text,
    )
  );
}

/**
 * Replaces the record, and with it the files of earlier releases. The caller holds the directory's lock.
 *
 * Earlier releases must be locked out no later than the record comes into force. If there is an earlier `history`, the rename that
 * replaces it with the guard does both. If there is none, the guard overwrites nothing and is written first.
 * @throws DiskError
 */
export function writeRecordFile(disk: Disk, memberDir: string, fields: object): void {
  const record = (): void => writeFileDurably(disk, recordPath(memberDir), [encodeRecord(fields)]);
  if (isMigrated(disk, memberDir)) {
    record();
    return;
  }
  const guard = (name: keyof typeof GUARDS): void =>
    writeFileDurably(disk, joinPath(memberDir, name), [utf8Bytes(GUARDS[name])]);
  const isGuardFirst = !hasEarlierHistory(disk, memberDir);
  if (isGuardFirst) guard('history');
  record();
  if (!isGuardFirst) guard('history');
  const replaced = disk.list(memberDir).filter((name) => REPLACED.some((one) => one === name));
  for (const name of replaced) disk.remove(joinPath(memberDir, name));
  if (replaced.length > 0) disk.syncDirectory(memberDir);
  guard('refill.json');
}
