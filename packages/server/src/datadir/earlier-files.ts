// Reads the side files of releases 0.3 to 0.10 as a record. A damaged file means what it meant to those releases.
import { type Disk, DiskError, isBadSector, joinPath, parseHex64, utf8Bytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { type EarlierFile, parseHistory, readEarlierFile } from '@quorate/storage';
import { parseSurvivorPosition } from '../contracts/healing.ts';
import { parseRecoveryPoints, parseTermStarts } from '../contracts/peer-report.ts';
import { parseHexId } from '../state/membership/cluster-member.ts';
import { REMEMBERED } from '../state/membership/wrong-history.ts';
import { type MemberRecord, packTermStarts, type WitnessFacts } from './record-fields.ts';
import { parseFloor, parseHolder, parseRegistration } from './witness-json.ts';

interface Wording {
  /** Replaces the advice to delete `member/superseded` in a stored refusal. */
  readonly liftRefusal: string;
  damage(path: string): Error;
}

/** Those releases also started if they could not read one of these. */
const DISPENSABLE: readonly EarlierFile[] = ['terms', 'go-disputes', 'archive-point'];

/** The fields that a start or an operator deletes. Those releases could do that on a full disk. */
const DELETABLE: Readonly<Record<string, EarlierFile>> = {
  refusal: 'superseded',
  forced: 'forced',
  catchUp: 'catch-up',
  formerPeers: 'former-peers',
};

/** Makes the changes if they only delete such fields. @returns whether it has @throws DiskError */
export function deleteEarlierFiles(disk: Disk, memberDir: string, changes: MemberRecord): boolean {
  const names = Object.entries(changes).map(([field, value]) =>
    value === undefined ? DELETABLE[field] : undefined,
  );
  if (!names.every((name) => name !== undefined)) return false;
  for (const name of names) disk.removeTree(joinPath(memberDir, name));
  return true;
}

const linesOf = (bytes: Buffer): string[] => String(bytes).split('\n').filter(Boolean);
const checksumOf = (text: string): string => String(crc32c(utf8Bytes(text)));

/** @throws the error of `damage`, DiskError */
export function readEarlierFiles(
  disk: Disk,
  memberDir: string,
  { liftRefusal, damage }: Wording,
): MemberRecord {
  const bytesOf = (name: EarlierFile): Buffer | undefined => {
    try {
      return readEarlierFile(disk, memberDir, name);
    } catch (error) {
      if (error instanceof DiskError && DISPENSABLE.includes(name)) return undefined;
      throw isBadSector(error) ? damage(joinPath(memberDir, name)) : error;
    }
  };
  const read = <T>(name: EarlierFile, parse: (bytes: Buffer) => T): T | undefined => {
    const bytes = bytesOf(name);
    try {
      return bytes && parse(bytes);
    } catch {
      // These two stand for a change that is half done. The member learns the others again, or does without them.
      if (name === 'recovering' || name === 'refill.json') throw damage(joinPath(memberDir, name));
      return undefined;
    }
  };
  return {
    history: read('history', historyOf),
    hasRun: disk.stat(joinPath(memberDir, 'terms')) && true,
    terms: read('terms', termsOf),
    refusal: read('superseded', (bytes) => {
      const [stored, message = ''] = linesOf(bytes);
      const reason = REMEMBERED.find((one) => one === stored) ?? 'superseded';
      return { reason, message: message.replace(/delete .*[/\\]superseded/, () => liftRefusal) };
    }),
    catchUp: read('catch-up', (bytes) => Number.parseInt(String(bytes), 10) || 0),
    home: read('home', (bytes) => {
      const [directory = '', urls] = linesOf(bytes);
      return { directory, peerURLs: urls?.split(',') ?? [] };
    }),
    forced: read('forced', (bytes) => (String(bytes) === 'refused\n' ? 'refused' : 'acted')),
    recovering: read('recovering', (bytes) => JSON.parse(String(bytes)) as MemberRecord['recovering']),
    recoveredFrom: read('recovered-from', recoveredFromOf),
    recoveryPoints: read('recovery-points', (bytes) => parseRecoveryPoints(JSON.parse(String(bytes)))),
    formerPeers: read('former-peers', linesOf),
    goDisputes: read('go-disputes', (bytes) => linesOf(bytes).flatMap((line) => parseHex64(line) ?? [])),
    witness: read('witness', witnessOf),
    archivePoint: read('archive-point', archivePointOf),
    resync: read('refill.json', resyncOf),
  };
}

function historyOf(bytes: Buffer): MemberRecord['history'] {
  const [heading, json = '', checksum] = linesOf(bytes);
  if (heading !== 'quorate-history 1' || checksum !== checksumOf(json)) return undefined;
  const fields = JSON.parse(json) as {
    memberId: string;
    clusterId: string;
    history: unknown;
    originIndex: number;
  };
  const history = parseHistory(fields.history);
  const [memberId, clusterId] = [parseHexId(fields.memberId), parseHexId(fields.clusterId)];
  return history && { memberId, clusterId, history, originIndex: fields.originIndex };
}

function termsOf(bytes: Buffer): MemberRecord['terms'] {
  const [heading = '', json = ''] = linesOf(bytes);
  const [historyId = '', checksum] = heading.split(' ');
  if (checksum !== checksumOf(json)) return undefined;
  return { historyId, starts: packTermStarts(parseTermStarts(JSON.parse(json))) };
}

function recoveredFromOf(bytes: Buffer): MemberRecord['recoveredFrom'] {
  const fields = JSON.parse(String(bytes)) as { peers?: string[]; contents?: string };
  const position = parseSurvivorPosition(fields);
  if (position === undefined) return undefined;
  const { historyId, predecessor, last, lastWrite } = position;
  return {
    historyId,
    predecessor,
    last,
    lastWrite,
    peers: fields.peers?.map(String) ?? [],
    contents: fields.contents,
  };
}

function witnessOf(bytes: Buffer): WitnessFacts | undefined {
  const fields = JSON.parse(String(bytes)) as WitnessFacts;
  const { history, directory, verifiedUrl, appliedIndex, peerAlone } = fields;
  if (typeof directory !== 'string' || !Number.isSafeInteger(appliedIndex)) return undefined;
  const [holder, floor] = [parseHolder(peerAlone?.holder), parseFloor(peerAlone?.floor)];
  const registration = parseRegistration(fields.registration);
  return {
    history,
    directory,
    verifiedUrl,
    registration,
    appliedIndex,
    peerAlone: holder && floor && { holder, floor },
  };
}

/** An archive object: a line, JSON, and four bytes of CRC-32C. */
function archivePointOf(bytes: Buffer): MemberRecord['archivePoint'] {
  const end = bytes.length - 4;
  if (bytes.readUInt32LE(end) !== crc32c(bytes, 0, 0, end) >>> 0) return undefined;
  return JSON.parse(bytes.toString('utf8', bytes.indexOf('\n'), end)) as MemberRecord['archivePoint'];
}

function resyncOf(bytes: Buffer): MemberRecord['resync'] {
  const { memberId, clusterId, others, isDamaged } = JSON.parse(String(bytes)) as {
    memberId: string;
    clusterId: string;
    others: { id: string; urls: string[]; isSource: boolean }[];
    isDamaged?: boolean;
  };
  return {
    memberId: parseHexId(memberId),
    clusterId: parseHexId(clusterId),
    others: others.map(({ id, urls, isSource }) => ({
      id: parseHexId(id),
      urls: urls.map(String),
      isSource,
    })),
    ...(isDamaged === true && { isDamaged }),
  };
}
