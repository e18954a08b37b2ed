// The file `member/witness`: what a member with --witness-url must remember across a restart. Earlier releases, and members
// without the flag, neither read nor write it.
import { type Disk, parseHex64 } from '@quorate/base';
import { toPeerJson } from '../contracts/peer-json.ts';
import { parsePosition } from '../contracts/peer-report.ts';
import type { Floor, Holder, Registration } from '../contracts/witness.ts';
import type { DataPaths } from './data-dir.ts';
import { sideFile } from './side-files.ts';

export interface WitnessFacts {
  readonly history: string;
  /** How the file system identifies the directory that may use the record. A copy has another identity. */
  readonly directory: string;
  /** A hash of the witness URL at which both members found each other's probes, unless one has since looked in vain. */
  readonly verifiedUrl: string | undefined;
  /**
   * The registration that was in force at `appliedIndex`. If the WAL starts after that index, because a snapshot was received
   * or was taken without the flag, the member cannot tell whether it still is.
   */
  readonly registration: Registration | undefined;
  readonly appliedIndex: number;
  /** Set while the peer holds the record. `recover` uses it to say which writes are given up. */
  readonly peerAlone: { readonly holder: Holder; readonly floor: Floor } | undefined;
}

export const encodeWitnessFacts = (facts: WitnessFacts): string => `${toPeerJson(facts)}\n`;

/** Undefined if the file is missing or damaged, or belongs to another history. @throws DiskError */
export function readWitnessFacts(
  disk: Disk,
  paths: Pick<DataPaths, 'memberDir'>,
  history: string | undefined,
): WitnessFacts | undefined {
  const fields = jsonFields<WitnessFacts>(sideFile(disk, paths, 'witness').read() ?? '');
  const { directory, verifiedUrl, appliedIndex } = fields;
  if (history === undefined || fields.history !== history) return undefined;
  if (typeof directory !== 'string' || !isCount(appliedIndex)) return undefined;
  const alone = fieldsOf<NonNullable<WitnessFacts['peerAlone']>>(fields.peerAlone);
  const [holder, floor] = [parseHolder(alone.holder), parseFloor(alone.floor)];
  return {
    history,
    directory,
    verifiedUrl: typeof verifiedUrl === 'string' ? verifiedUrl : undefined,
    registration: parseRegistration(fields.registration),
    appliedIndex,
    peerAlone: holder && floor && { holder, floor },
  };
}

type Fields<T> = Partial<Record<keyof T, unknown>>;

const fieldsOf = <T>(value: unknown): Fields<T> => ({ ...(value as object) });
const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** No fields if the text is not JSON. */
export function jsonFields<T>(text: string): Fields<T> {
  try {
    return fieldsOf(JSON.parse(text));
  } catch {
    return {};
  }
}

export function parseRegistration(value: unknown): Registration | undefined {
  const { id, index, pair } = fieldsOf<Registration>(value);
  const ids = Array.isArray(pair) ? pair.flatMap((one) => parseHex64(one) ?? []) : [];
  return typeof id === 'string' && isCount(index) && ids.length === 2 ? { id, index, pair: ids } : undefined;
}

export function parseHolder(value: unknown): Holder | undefined {
  const { id: text, sinceMs } = fieldsOf<Holder>(value);
  const id = parseHex64(text);
  return id !== undefined && typeof sinceMs === 'number' && !Number.isNaN(new Date(sinceMs).getTime())
    ? { id, sinceMs }
    : undefined;
}

export function parseFloor(value: unknown): Floor | undefined {
  const [position, { revision }] = [parsePosition(value), fieldsOf<Floor>(value)];
  return position !== undefined && isCount(revision) ? { ...position, revision } : undefined;
}
