// Splits DER (X.690) into elements, for the few structures that @peculiar/x509 reads too slowly or not at all.

export const BOOLEAN = 0x01;
export const INTEGER = 0x02;
export const BIT_STRING = 0x03;
const OBJECT_ID = 0x06;
export const SEQUENCE = 0x30;

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/** The consecutive elements in `bytes`. @throws Error if one is truncated */
export function* elements(bytes: Buffer): Generator<Element> {
  for (let at = 0; at < bytes.length;) {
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

/** The content of an object identifier, in hex. @throws Error if the element is none */
export function objectId(element: Element | undefined): string {
  const hex = element?.tag === OBJECT_ID ? element.content.toString('hex') : '';
  // Each number is in base 128, without leading zeros, and only its last byte is below 0x80.
  if (!/^((?!80)([89a-f].)*[0-7].)+$/.test(hex)) throw new Error('invalid object identifier');
  return hex;
}

/** The value of an integer's content. @throws Error if it is negative or too large */
export function unsigned(content: Buffer): number {
  const value = content.readIntBE(0, content.length);
  if (value < 0) throw new Error('negative integer');
  return value;
}

/** The fields of the signed part of a certificate or revocation list. */
export function signedFields(der: Buffer): Element[] {
  return [...elements(firstContent(firstContent(der, SEQUENCE), SEQUENCE))];
}
