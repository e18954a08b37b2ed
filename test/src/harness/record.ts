// Reads a member's `member/record`.
import { nodeDisk } from '@quorate/host';
import { dataPaths, type MemberRecord, readRecord } from '@quorate/server/internal';

export const recordOf = ({ dataDir }: { readonly dataDir: string }): MemberRecord =>
  readRecord(nodeDisk, dataPaths(dataDir, undefined));
