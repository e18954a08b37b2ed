// Splits DER (X.690) into elements, for the few structures that @peculiar/x509 reads too slowly or not at all.

export const INTEGER = 0x02;
export const SEQUENCE = 0x30;

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** The consecutive elements in `bytes`. @throws Error if one is truncated */
export function* elements(bytes: Buffer): Generator<Element> {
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

/** The content of the first element. @throws Error if it has another tag */
export function firstContent(bytes: Buffer, tag: number): Buffer {
  const [first] = elements(bytes);
  if (first?.tag !== tag) throw new Error('unexpected DER tag');
  return first.content;
}

/** The fields of the signed part of a certificate or revocation list. */
export function signedFields(der: Buffer): Element[] {
  return [...elements(firstContent(firstContent(der, SEQUENCE), SEQUENCE))];
}
