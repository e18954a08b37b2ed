// What is known of a member that has usable data, and what `decide` may say of it. Most starts need no response from any peer, so
// the verdict names what is missing, and the caller asks again with it.
import type { FatalError } from '@quorate/base';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { MemberOrigin, OpenedIdentity, Standing, SurvivorPosition } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import type { ComparedLogs, Step } from '../../datadir/evidence/gate.ts';
import type { MemberRecord } from '../../datadir/record-fields.ts';

/** By peer URL: the latest response, and how often that URL has been asked. */
export type Responses = ReadonlyMap<string, { readonly standing: Standing; readonly times: number }>;

interface StoredData {
  readonly memberId: bigint;
  /** Those in the store. */
  readonly members: readonly ClusterMember[];
  readonly responses: Responses;
}

export interface OpenedData extends StoredData, OpenedIdentity {
  readonly stage: 'opened';
  readonly name: string;
  /** --initial-advertise-peer-urls */
  readonly peerURLs: readonly string[];
  /** The peer URLs of each member in --initial-cluster. */
  readonly configured: readonly (readonly string[])[];
  /** --self-heal */
  readonly mayReplace: boolean;
  /** --force-new-cluster */
  readonly forces: boolean;
  readonly paths: DataPaths;
  readonly directory: MemberOrigin['directory'];
  readonly record: MemberRecord;
  /** Where the log stood, if `etcdutl recover` began this history. */
  readonly position: SurvivorPosition | undefined;
  /** The directory in which the latest recovery kept the earlier files. */
  readonly copy: string | undefined;
  /** Whether `peerURLs` resolve to the addresses at which the store lists this member. Undefined until the verdict asks for it. */
  readonly isAtListedAddress?: boolean;
  /** What the peer port reports of this start. Undefined until the verdict asks for it. */
  readonly token?: string;
}

export interface StoppedData extends StoredData {
  readonly stage: 'stopped';
  /** What to do with this member if it needs no recovery. */
  readonly advice: string;
}

export interface Question {
  readonly action: 'ask';
  readonly urls: readonly string[];
  readonly afterMs?: number;
}

export type Verdict =
  /** `changes` go into the record first. */
  | { readonly action: 'start'; readonly proof?: Step; readonly changes?: MemberRecord }
  /** A `WrongHistoryError` is remembered, together with `changes`. */
  | { readonly action: 'refuse'; readonly error: FatalError; readonly changes?: MemberRecord }
  /** The survivor at `url` was recovered too, and has every write of this one. */
  | { readonly action: 'give way'; readonly url: string; readonly survivor: ComparedLogs }
  | Question
  | { readonly action: 'resolve'; readonly listed: readonly string[] }
  /** Make the peer port report that a restored member starts here. */
  | { readonly action: 'announce' };

/** Undefined once each of the URLs has been asked. */
export function unasked(responses: Responses, urls: readonly string[]): Question | undefined {
  const missing = urls.filter((url) => !responses.has(url));
  return missing.length === 0 ? undefined : { action: 'ask', urls: missing };
}

export const urlsOf = (members: readonly ClusterMember[]): string[] =>
  members.flatMap(({ peerURLs }) => peerURLs);
