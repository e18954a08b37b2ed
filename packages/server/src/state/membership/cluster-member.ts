// Parses members from entries, the backend and the v2 store. IDs and encoders are in the storage package, because etcdutl uses
// them too.
import { assert, parseHex64 } from '@quorate/base';
import type { ClusterMember, MemberAttributes, RaftAttributes } from '@quorate/storage';

export {
  computeClusterId,
  computeMemberId,
  encodeAttributes,
  encodeMember,
  encodeRaftAttributes,
  type MemberAttributes,
  newMember,
  type RaftAttributes,
  sortedIds,
} from '@quorate/storage';

/** The conf change context of a promotion. Only the ID is used. */
export function encodePromotion(id: bigint): string {
  return `{"id":${id},"peerURLs":null,"isPromote":true}`;
}

/** A conf change's context. */
export interface MemberContext {
  readonly member: ClusterMember;
  readonly isPromote: boolean;
}

const LARGEST_ID = 2n ** 64n - 1n;

/** Parses a member or a conf change context. @throws SyntaxError when it is not one */
export function parseMemberContext(text: string): MemberContext {
  // JSON.parse would round the id, so it is quoted first. A `"id":` inside a string has its quotes escaped.
  const value = parseObject(text.replace(/("id"\s*:\s*)(\d+)/, '$1"$2"'));
  const id = value['id'];
  if (typeof id !== 'string') throw new SyntaxError(`member without id: ${text}`);
  if (!/^\d{1,20}$/.test(id) || BigInt(id) > LARGEST_ID)
    throw new SyntaxError(`member with a bad id: ${text}`);
  return {
    member: {
      id: BigInt(id),
      name: stringField(value, 'name'),
      peerURLs: stringsField(value, 'peerURLs'),
      clientURLs: stringsField(value, 'clientURLs'),
      isLearner: value['isLearner'] === true,
    },
    isPromote: value['isPromote'] === true,
  };
}

/** Parses `raftAttributes`. @throws SyntaxError */
export function parseRaftAttributes(text: string): RaftAttributes {
  const value = parseObject(text);
  return { peerURLs: stringsField(value, 'peerURLs'), isLearner: value['isLearner'] === true };
}

/** Parses `attributes`. @throws SyntaxError */
export function parseAttributes(text: string): MemberAttributes {
  const value = parseObject(text);
  return { name: stringField(value, 'name'), clientURLs: stringsField(value, 'clientURLs') };
}

function parseObject(text: string): Record<string, unknown> {
  const value: unknown = JSON.parse(text);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new SyntaxError(`not a JSON object: ${text}`);
  }
  return value as Record<string, unknown>;
}

function stringField(value: Record<string, unknown>, name: string): string {
  const field = value[name] ?? '';
  if (typeof field !== 'string') throw new SyntaxError(`${name} is not a string`);
  return field;
}

function stringsField(value: Record<string, unknown>, name: string): readonly string[] {
  const field = value[name] ?? [];
  if (!Array.isArray(field) || !field.every((item) => typeof item === 'string')) {
    throw new SyntaxError(`${name} is not a list of strings`);
  }
  return field as string[];
}

/** `parseHex64` for an ID from the member's own data, which must be valid. */
export function parseHexId(text: string): bigint {
  const id = parseHex64(text);
  assert(id !== undefined, `not a member id: ${text}`);
  return id;
}
