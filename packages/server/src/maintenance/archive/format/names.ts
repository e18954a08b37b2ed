// Object names. They hold everything needed for listing, retention and choosing a restore point, so these need no decryption key.
import { hex64 } from '@quorate/base';

/** Appended to the name of an encrypted object. */
export const ENCRYPTED = '.age';

/** Stands in for the history ID of a cluster that has none, because it has Go members or is being upgraded. */
export const NO_HISTORY = '0';

/** A place in the log, with the state's revision and the time at which the entry was applied. */
export interface Mark {
  readonly index: number;
  /** 0 if the uploader did not know it. */
  readonly revision: number;
  readonly wallMs: number;
}

/** The folder of one archive span (a contiguous part of one Raft log): `NUMBER-TAG-CLUSTER-HISTORY`. */
export interface SpanName {
  readonly folder: string;
  /** The span's sequence number in the archive. Spans that members begin at the same moment differ only in the tag. */
  readonly number: number;
  /** `NUMBER-TAG` without leading zeros. */
  readonly id: string;
  readonly clusterId: bigint;
  readonly history: string;
}

/** The entries from `firstIndex` to the mark. */
export interface LogObject extends Mark {
  readonly kind: 'log';
  readonly name: string;
  readonly firstIndex: number;
  readonly sizeBytes: number;
}

/** A part of a base snapshot, or its manifest, which is written last. */
export interface BaseObject extends Mark {
  readonly kind: 'part' | 'manifest';
  readonly name: string;
  /** The common prefix of the object names of one base. */
  readonly stem: string;
  readonly uploader: bigint;
  /** The part's number, from 1; for a manifest, the number of parts. */
  readonly part: number;
}

const SPAN = /^(\d{6,})-([0-9a-f]{8})-([0-9a-f]{1,16})-([0-9a-z]+)$/;
const MARK = String.raw`(\d{16})-r(\d+)-(\d{4}-\d\d-\d\dT\d{6}\.\d{3}Z)`;
const LOG = new RegExp(String.raw`^[^/]+/log-(\d{16})-${MARK}-(\d+)(?:\.age)?$`);
const BASE = new RegExp(
  String.raw`^([^/]+/base-${MARK}-([0-9a-f]{1,16})-[0-9a-f]{8})\.(part|manifest)-(\d+)(?:\.age)?$`,
);

const padded = (value: number, digits: number): string => String(value).padStart(digits, '0');
const tagText = (tag: number): string => tag.toString(16).padStart(8, '0');

function markText({ index, revision, wallMs }: Mark): string {
  return `${padded(index, 16)}-r${revision}-${new Date(wallMs).toISOString().replaceAll(':', '')}`;
}

const parseTime = (time = ''): number =>
  Date.parse(`${time.slice(0, 13)}:${time.slice(13, 15)}:${time.slice(15)}`);

/** @param tag 32 random bits */
export function spanFolder(number: number, tag: number, clusterId: bigint, history: string): string {
  return `${padded(number, 6)}-${tagText(tag)}-${hex64(clusterId)}-${history}`;
}

export function parseSpanName(folder: string): SpanName | undefined {
  const [, digits, tag, cluster, history] = SPAN.exec(folder) ?? [];
  if (history === undefined) return undefined;
  const number = Number(digits);
  return { folder, number, id: `${number}-${tag}`, clusterId: BigInt(`0x${cluster}`), history };
}

export function logName(folder: string, firstIndex: number, last: Mark, sizeBytes: number): string {
  return `${logPrefix(folder, firstIndex)}${markText(last)}-${sizeBytes}`;
}

export const logPrefix = (folder: string, firstIndex: number): string =>
  `${folder}/log-${padded(firstIndex, 16)}-`;

/** Sorts after every object of the folder. */
export const folderEnd = (folder: string): string => `${folder}/m`;

/** Whether the name has the form of a log object's. Its date may still be invalid. */
export const isLogName = (name: string): boolean => LOG.test(name);

/** These two read an index from a log object's name without parsing the rest. They return NaN for a base's. */
export const firstIndexOf = (name: string): number => indexAt(name, '/log-'.length);
export const lastIndexOf = (name: string): number => indexAt(name, '/log-'.length + 17);

function indexAt(name: string, offset: number): number {
  const start = name.indexOf('/') + offset;
  let index = 0;
  for (let at = start; at < start + 16; at++) {
    const digit = name.charCodeAt(at) - 0x30;
    index = digit >= 0 && digit <= 9 ? 10 * index + digit : Number.NaN;
  }
  return index;
}

export function parseLogName(name: string): LogObject | undefined {
  const object = parseObjectName(name);
  return object?.kind === 'log' ? object : undefined;
}

export function baseStem(folder: string, mark: Mark, uploader: bigint, tag: number): string {
  return `${folder}/base-${markText(mark)}-${hex64(uploader)}-${tagText(tag)}`;
}

export function baseObjectName(stem: string, kind: BaseObject['kind'], part: number): string {
  return `${stem}.${kind}-${padded(part, 6)}`;
}

export function parseObjectName(name: string): LogObject | BaseObject | undefined {
  const object = matchObjectName(name);
  return Number.isSafeInteger(object?.wallMs) && Number.isSafeInteger(object?.revision) ? object : undefined;
}

function matchObjectName(name: string): LogObject | BaseObject | undefined {
  const log = LOG.exec(name);
  if (log !== null) {
    return {
      kind: 'log',
      name,
      firstIndex: Number(log[1]),
      sizeBytes: Number(log[5]),
      index: Number(log[2]),
      revision: Number(log[3]),
      wallMs: parseTime(log[4]),
    };
  }
  const base = BASE.exec(name);
  if (base === null) return undefined;
  return {
    kind: base[6] as BaseObject['kind'],
    name,
    stem: base[1] as string,
    uploader: BigInt(`0x${base[5]}`),
    part: Number(base[7]),
    index: Number(base[2]),
    revision: Number(base[3]),
    wallMs: parseTime(base[4]),
  };
}

export function describeMark({ index, revision, wallMs }: Mark): string {
  return `${revision === 0 ? '' : `revision ${revision} at `}${new Date(wallMs).toISOString()} (index ${index})`;
}
