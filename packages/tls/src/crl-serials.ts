// Extracts the serial numbers from a revocation list (RFC 5280 §5.1). @peculiar/x509 needs seconds for 10,000 entries,
// and a reload runs on the thread that sends Raft's heartbeats.

const INTEGER = 0x02;
const SEQUENCE = 0x30;
const TIMES: readonly (number | undefined)[] = [0x17, 0x18];

interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** The consecutive DER elements in `bytes`. */
function* elements(bytes: Buffer): Generator<Element> {
  for (let at = 0; at < bytes.length; ) {
    const first = bytes.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + lengthBytes;
    const end = start + (first < 0x80 ? first : bytes.readUIntBE(at + 2, lengthBytes));
    if (end > bytes.length) throw new Error('truncated DER');
    yield { tag: bytes.readUInt8(at), content: bytes.subarray(start, end) };
    at = end;
  }
}

function firstContent(bytes: Buffer, tag: number): Buffer {
  const [first] = elements(bytes);
  if (first?.tag !== tag) throw new Error('unexpected DER tag');
  return first.content;
}

/** The revoked serial numbers in hex. @throws Error if `der` is not a complete revocation list */
export function crlSerials(der: Buffer): string[] {
  const fields = [...elements(firstContent(firstContent(der, SEQUENCE), SEQUENCE))];
  // The version is optional; the signature algorithm and the issuer follow it.
  const [thisUpdate, ...optional] = fields.slice(fields[0]?.tag === INTEGER ? 3 : 2);
  if (!TIMES.includes(thisUpdate?.tag)) throw new Error('not a revocation list');
  const entries = optional.find(({ tag }) => tag === SEQUENCE)?.content ?? Buffer.alloc(0);
  return Array.from(elements(entries), ({ content }) => firstContent(content, INTEGER).toString('hex'));
}
