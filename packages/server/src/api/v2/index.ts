// The v2 HTTP API on a member.
import type { Clock } from '@quorate/base';
import type { MemberApi } from '../../contracts/member-api.ts';
import { createHandler, type V2Handler } from './handler.ts';
import { needsOfMember } from './member-needs.ts';
import type { V2Options } from './needs.ts';

export type { V2Handler } from './handler.ts';
export type { V2Options } from './needs.ts';

/** Serves everything below /v2 for a member. The handler returns false for other paths. */
export function createV2Handler(member: MemberApi, clock: Clock, options: V2Options): V2Handler {
  return createHandler(needsOfMember(member, clock, options));
}
