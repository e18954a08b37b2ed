// The fields of a certificate that path validation needs (RFC 5280 §4.1). Node.js exposes few of them, and @peculiar/x509 takes
// too long to load for every process that opens a connection.
import type { X509Certificate } from 'node:crypto';
import { type Element, elements, firstContent, INTEGER, objectId, SEQUENCE, signedFields } from './der.ts';

/** Extensions, by the content of their object identifiers in hex. */
export const EXTENSIONS = {
  keyUsage: '551d0f',
  alternativeNames: '551d11',
  basicConstraints: '551d13',
  nameConstraints: '551d1e',
  distributionPoints: '551d1f',
  policies: '551d20',
  policyMappings: '551d21',
  policyConstraints: '551d24',
  extendedKeyUsage: '551d25',
  inhibitAnyPolicy: '551d36',
} as const;

export interface Extension {
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Buffer;
}

/** The names and the key are the content of their DER elements. */
export interface Fields {
  readonly isVersion1: boolean;
  readonly serialNumber: Buffer;
  readonly signatureAlgorithm: Buffer;
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly publicKey: Buffer;
  readonly extensions: readonly Extension[];
}

const EXTENSION_LIST = 0xa3;
const parsed = new WeakMap<X509Certificate, Fields>();

/** @throws Error if the certificate is malformed */
export function fieldsOf(certificate: X509Certificate): Fields {
  const fields = parsed.get(certificate) ?? parseFields(certificate.raw);
  parsed.set(certificate, fields);
  return fields;
}

function parseFields(der: Buffer): Fields {
  const all = signedFields(der);
  // Version 1 is left out, so the serial number comes first.
  const isVersion1 = all[0]?.tag === INTEGER;
  const field = (at: number): Buffer => (all[isVersion1 ? at : at + 1] as Element).content;
  const list = all.find(({ tag }) => tag === EXTENSION_LIST);
  return {
    isVersion1,
    serialNumber: field(0),
    signatureAlgorithm: field(1),
    issuer: field(2),
    subject: field(4),
    publicKey: field(5),
    extensions:
      list === undefined ? [] : Array.from(elements(firstContent(list.content, SEQUENCE)), parseExtension),
  };
}

function parseExtension({ content }: Element): Extension {
  const [id, ...rest] = elements(content);
  return {
    id: objectId(id),
    isCritical: rest.length > 1 && rest[0]?.content[0] !== 0,
    value: (rest.at(-1) as Element).content,
  };
}

export function extensionOf(
  certificate: X509Certificate,
  name: keyof typeof EXTENSIONS,
): Extension | undefined {
  return fieldsOf(certificate).extensions.find(({ id }) => id === EXTENSIONS[name]);
}

/** The items of an extension that is a sequence; undefined if it is absent. @throws Error if it is malformed */
export function itemsOf(certificate: X509Certificate, name: keyof typeof EXTENSIONS): Element[] | undefined {
  const extension = extensionOf(certificate, name);
  return extension && [...elements(firstContent(extension.value, SEQUENCE))];
}
