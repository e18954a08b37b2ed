// The record that tells the next start to resync the store, and from which members. It stays in the data directory from the
// decision until the new store is in place. The file keeps its released name, refill.json.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FatalError, hex64, nodeDisk, writeFileDurably } from '@quorate/base';
import { parseHexId } from '../../membership/cluster-member.ts';

export interface ResyncOrder {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** All other members. */
  readonly others: readonly OtherMember[];
  /** The store failed its own checks, so it takes no majority to tell that another one is better. */
  readonly isDamaged?: boolean;
}

export interface OtherMember {
  readonly id: bigint;
  readonly urls: readonly string[];
  /** Whether it holds what the majority holds. */
  readonly isSource: boolean;
}

const NAME = 'refill.json';

export function orderPath(memberDir: string): string {
  return join(memberDir, NAME);
}

/** Durable when it returns. */
export function writeOrder(path: string, order: ResyncOrder): void {
  const text = JSON.stringify(order, (_key, value: unknown) =>
    typeof value === 'bigint' ? hex64(value) : value,
  );
  writeFileDurably(nodeDisk, path, [Buffer.from(`${text}\n`)]);
}

/** Undefined when there is none. @throws FatalError when it cannot be read */
export function readOrder(path: string): ResyncOrder | undefined {
  if (!existsSync(path)) return undefined;
  try {
    const value = JSON.parse(readFileSync(path, 'utf8')) as OrderFile;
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
  rmSync(path, { force: true });
  nodeDisk.syncDirectory(dirname(path));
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
