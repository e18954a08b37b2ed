// Reads a WAL record by record for inspection. It takes no lock and keeps nothing in memory.
import type { Disk } from '@quorate/base';
import { listSegments } from './names.ts';
import { RecordReader } from './record-reader.ts';
import { RecordType } from './record-type.ts';

export interface InspectedRecord {
  /** Undefined for a type that etcd does not define. */
  readonly type: keyof typeof RecordType | undefined;
  readonly data: Uint8Array;
  /** The running checksum. */
  readonly crc: number;
}

/** Every record in file order, including entries that were overwritten later. @throws WalError at the first damaged one */
export function* inspectWal(disk: Disk, directory: string): Generator<InspectedRecord, void, void> {
  const names = Object.keys(RecordType) as (keyof typeof RecordType)[];
  const reader = new RecordReader(disk, directory, listSegments(disk, directory));
  try {
    while (reader.next()) {
      const type = names.find((name) => RecordType[name] === reader.type);
      yield { type, data: reader.bytes.subarray(reader.dataStart, reader.dataEnd), crc: reader.crc };
    }
  } finally {
    reader.close();
  }
}
