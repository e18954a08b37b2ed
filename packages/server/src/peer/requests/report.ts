// Peer reports on the wire: JSON, in a header of every Raft request and as the body of `GET /members/history`.
import { parseHex64 } from '@quorate/base';
import { parseHistory } from '@quorate/storage';
import { toPeerJson } from '../../contracts/peer-json.ts';
import {
  type Candidacy,
  type DigestReport,
  type EntryIdentity,
  type PeerReport,
  parsePosition,
  parseRecoveryPoints,
  parseTermStarts,
  REJECTIONS,
} from '../../contracts/peer-report.ts';
import { WITNESS_PROBLEMS, type WitnessReport } from '../../contracts/witness.ts';
import { parseRegistration } from '../../datadir/witness-json.ts';
import type { PeerAnswer } from '../http/client.ts';

export function encodeReport(report: PeerReport): string {
  return toPeerJson(report);
}

/** Undefined if it is invalid. Unknown fields are ignored, so that later releases can add some. */
export function parseReport(text: string): PeerReport | undefined {
  if (text === '') return undefined;
  try {
    const fields = { ...(JSON.parse(text) as object) } as Record<keyof PeerReport, unknown>;
    const history = parseHistory(fields.history);
    if (fields.history !== undefined && history === undefined) return undefined;
    return {
      memberId: id(fields.memberId),
      clusterId: id(fields.clusterId),
      instance: String(fields.instance),
      uptimeMs: count(fields.uptimeMs),
      history,
      isFresh: fields.isFresh === true,
      isDeriving: fields.isDeriving === true,
      hasRunBefore: fields.hasRunBefore === true,
      started: (fields.started as unknown[]).map(id),
      leaderId: id(fields.leaderId),
      term: count(fields.term),
      appliedIndex: count(fields.appliedIndex),
      appliedTerm: count(fields.appliedTerm),
      ...(fields.digest === undefined ? {} : { digest: parseDigest(fields.digest) }),
      ...(typeof fields.compactRevision === 'number' ? { compactRevision: fields.compactRevision } : {}),
      ...(fields.isDiskFull === true ? { isDiskFull: true } : {}),
      ...(fields.committed === undefined ? {} : { committed: parsePosition(fields.committed) }),
      ...(fields.last === undefined ? {} : { last: parsePosition(fields.last) }),
      ...(fields.lastRequest === undefined ? {} : { lastRequest: parseEntryIdentity(fields.lastRequest) }),
      ...(fields.terms === undefined ? {} : { terms: parseTermStarts(fields.terms) }),
      ...(fields.wantsTermsBefore === undefined ? {} : { wantsTermsBefore: count(fields.wantsTermsBefore) }),
      ...(fields.earlierTerms === undefined ? {} : { earlierTerms: parseTermStarts(fields.earlierTerms) }),
      ...(fields.recoveryPoints === undefined
        ? {}
        : { recoveryPoints: parseRecoveryPoints(fields.recoveryPoints) }),
      ...(fields.candidacy === undefined ? {} : { candidacy: parseCandidacy(fields.candidacy) }),
      ...(fields.witness === undefined ? {} : { witness: parseWitness(fields.witness) }),
      rejection: REJECTIONS.find((one) => one === fields.rejection),
    };
  } catch {
    return undefined;
  }
}

/** Go etcd responds with 404. */
export function reportIn(response: PeerAnswer | undefined): PeerReport | undefined {
  return response?.status === 200 ? parseReport(response.body.toString('utf8')) : undefined;
}

function parseDigest(value: unknown): DigestReport {
  const { index, v3, v2, agreesWith } = value as Record<keyof DigestReport, unknown>;
  if (!Number.isInteger(v3) || !Number.isInteger(v2)) throw new SyntaxError('invalid digest');
  return {
    index: count(index),
    v3: v3 as number,
    v2: v2 as number,
    agreesWith: (agreesWith as unknown[]).map(id),
  };
}

function parseCandidacy(value: unknown): Candidacy {
  const { priority, isHealthy, syncMs, pin, reaches } = value as Record<keyof Candidacy, unknown>;
  if (!Number.isSafeInteger(priority)) throw new SyntaxError('invalid priority');
  const candidacy = {
    priority: priority as number,
    isHealthy: isHealthy === true,
    syncMs: count(syncMs),
    ...(reaches === undefined ? {} : { reaches: (reaches as unknown[]).map(id) }),
  };
  if (pin === undefined) return candidacy;
  const fields = pin as Record<'id' | 'remainingMs', unknown>;
  return { ...candidacy, pin: { id: id(fields.id), remainingMs: count(fields.remainingMs) } };
}

function parseWitness(value: unknown): WitnessReport {
  const fields = value as Record<keyof WitnessReport, unknown>;
  const text = (one: unknown): string | undefined => (typeof one === 'string' ? one : undefined);
  return {
    serial: count(fields.serial),
    probe: text(fields.probe),
    peerProbe: text(fields.peerProbe),
    registration: parseRegistration(fields.registration),
    appliedIndex: count(fields.appliedIndex),
    isHolder: typeof fields.isHolder === 'boolean' ? fields.isHolder : undefined,
    counter: count(fields.counter ?? 0),
    isCopy: fields.isCopy === true,
    isSick: fields.isSick === true,
    isStalled: fields.isStalled === true,
    // A later release may know more problems.
    problem:
      fields.problem === undefined
        ? undefined
        : (WITNESS_PROBLEMS.find((one) => one === fields.problem) ?? 'sick'),
  };
}

function parseEntryIdentity(value: unknown): EntryIdentity {
  const { index, term, fingerprint } = value as Record<keyof EntryIdentity, unknown>;
  return { index: count(index), term: count(term), fingerprint: count(fingerprint) };
}

function id(value: unknown): bigint {
  const parsed = parseHex64(value);
  if (parsed === undefined) throw new SyntaxError('invalid ID');
  return parsed;
}

function count(value: unknown): number {
  if (!Number.isSafeInteger(value) || (value as number) < 0) throw new SyntaxError('invalid number');
  return value as number;
}
