// The JSON member list of the peer protocol. IDs are bare 64-bit numbers, which JSON.parse would round.
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { encodeMember, parseMemberContext } from '../../state/membership/cluster-member.ts';

/** The response body of `/members`. */
export function membersBody(members: readonly ClusterMember[]): string {
  return `[${members.map(encodeMember).join(',')}]\n`;
}

/** Parses the response body of `/members`. @throws SyntaxError */
export function parseMembers(text: string): ClusterMember[] {
  const value: unknown = JSON.parse(text);
  if (value === null) return [];
  if (!Array.isArray(value)) throw new SyntaxError('the /members response is not a JSON array');
  return splitObjects(text).map((item) => parseMemberContext(item).member);
}

/** The source text of each object in an already validated JSON array. */
function splitObjects(text: string): string[] {
  const items: string[] = [];
  let depth = 0;
  let start = 0;
  let inString = false;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (inString) {
      if (char === '\\') at++;
      else if (char === '"') inString = false;
    } else if (char === '"') inString = true;
    else if (char === '{') {
      if (depth === 0) start = at;
      depth++;
    } else if (char === '}') {
      depth--;
      if (depth === 0) items.push(text.slice(start, at + 1));
    }
  }
  return items;
}
