// The record that tells the next start to resync the store, and from which members. It stays in the data directory from the
// decision until the new store is in place. The file keeps its released name, refill.json.

import { FatalError, hex64 } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { SideFile, sidePath } from '../../datadir/side-files.ts';
import { parseHexId } from '../../state/membership/cluster-member.ts';

export interface ResyncOrder {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** All other members. */
  readonly others: readonly OtherMember[];
  /** The store failed its own checks, so no majority is needed to prefer another store. */
  readonly isDamaged?: boolean;
}

export interface OtherMember {
  readonly id: bigint;
  readonly urls: readonly string[];
  /** Whether this peer holds the same data as the majority. */
  readonly isSource: boolean;
}

export function orderPath(memberDir: string): string {
  return sidePath({ memberDir }, 'refill.json');
}

/** Durable when it returns. */
export function writeOrder(path: string, order: ResyncOrder): void {
  const text = JSON.stringify(order, (_key, value: unknown) =>
    typeof value === 'bigint' ? hex64(value) : value,
  );
  new SideFile(nodeDisk, path).write(`${text}\n`);
}

/** Undefined when there is none. @throws FatalError when it cannot be read */
export function readOrder(path: string): ResyncOrder | undefined {
  try {
    const text = new SideFile(nodeDisk, path).read();
    if (text === undefined) return undefined;
    const value = JSON.parse(text) as OrderFile;
    return {
      memberId: parseHexId(value.memberId),
      clusterId: parseHexId(value.clusterId),
      others: value.others.map(({ id, urls, isSource }) => ({
        id: parseHexId(id),
        urls: urls.map(String),
        isSource: isSource === true,
      })),
      ...(value.isDamaged === true ? { isDamaged: true } : {}),
    };
  } catch (cause) {
    throw new FatalError(`cannot read ${path}: ${(cause as Error).message}`, { cause });
  }
}

export function removeOrder(path: string): void {
  new SideFile(nodeDisk, path).remove();
}

interface OrderFile {
  readonly memberId: string;
  readonly clusterId: string;
  readonly isDamaged?: boolean;
  readonly others: readonly {
    readonly id: string;
    readonly urls: readonly string[];
    readonly isSource: boolean;
  }[];
}
