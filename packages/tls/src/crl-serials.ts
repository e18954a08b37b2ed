// Extracts the serial numbers from a revocation list (RFC 5280 §5.1). @peculiar/x509 needs seconds for 10,000 entries,
// and a reload runs on the thread that sends Raft's heartbeats.
import { elements, firstContent, INTEGER, SEQUENCE, signedFields } from './der.ts';

const TIMES: readonly (number | undefined)[] = [0x17, 0x18];

/** The revoked serial numbers in hex. @throws Error if `der` is not a complete revocation list */
export function crlSerials(der: Buffer): string[] {
  const fields = signedFields(der);
  // The version is optional; the signature algorithm and the issuer follow it.
  const [thisUpdate, ...optional] = fields.slice(fields[0]?.tag === INTEGER ? 3 : 2);
  if (!TIMES.includes(thisUpdate?.tag)) throw new Error('not a revocation list');
  const entries = optional.find(({ tag }) => tag === SEQUENCE)?.content ?? Buffer.alloc(0);
  return Array.from(elements(entries), ({ content }) => firstContent(content, INTEGER).toString('hex'));
}
