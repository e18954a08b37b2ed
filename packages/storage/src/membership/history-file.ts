// The file `member/history`: a line with the format, a line of JSON, and a line with the JSON's CRC-32C.
import { type Disk, FatalError, hex64, joinPath, readWholeFile, utf8Bytes, utf8Text } from '@quorate/base';
import { crc32c, writeFileDurably } from '@quorate/host';
import { type History, parseHistory } from './history.ts';

const FORMAT = 1;

export interface StoredHistory {
  /**
   * With `clusterId`, identifies the WAL that this file describes. Go etcd and earlier releases leave the file behind when they
   * create a new WAL.
   */
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly history: History;
  /** The index of the last bootstrap entry, which each founding or restored member writes locally; 0 for any other member. */
  readonly originIndex: number;
}

export function historyPath(memberDir: string): string {
  return joinPath(memberDir, 'history');
}

export function encodeHistory(stored: StoredHistory): string {
  const { memberId, clusterId } = stored;
  const json = JSON.stringify({ ...stored, memberId: hex64(memberId), clusterId: hex64(clusterId) });
  return `quorate-history ${FORMAT}\n${json}\n${crc32c(utf8Bytes(json))}\n`;
}

/** @throws DiskError */
export function writeHistory(disk: Disk, memberDir: string, stored: StoredHistory): void {
  writeFileDurably(disk, historyPath(memberDir), [utf8Bytes(encodeHistory(stored))]);
}

/** Undefined if the file is missing or damaged. @throws FatalError for a newer format, DiskError */
export function readHistory(disk: Disk, memberDir: string): StoredHistory | undefined {
  const path = historyPath(memberDir);
  if (disk.stat(path) === undefined) return undefined;
  const [heading = '', json = '', checksum] = utf8Text(readWholeFile(disk, path)).split('\n');
  const format = Number(/^quorate-history (\d+)$/.exec(heading)?.[1]);
  if (format > FORMAT) {
    throw new FatalError(
      `${path} has format ${format}, and this version of Quorate reads format ${FORMAT}. Use the version that wrote it`,
    );
  }
  if (format !== FORMAT || json === '' || checksum !== String(crc32c(utf8Bytes(json)))) return undefined;
  const fields = JSON.parse(json) as Record<keyof StoredHistory, unknown>;
  const history = parseHistory(fields.history);
  return (
    history && {
      memberId: BigInt(`0x${fields.memberId}`),
      clusterId: BigInt(`0x${fields.clusterId}`),
      history,
      originIndex: Number(fields.originIndex),
    }
  );
}
