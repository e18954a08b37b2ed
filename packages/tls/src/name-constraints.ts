// Name constraints (RFC 5280 §4.2.1.10) on DNS names, IP addresses, email addresses and URIs, as Go matches them.
import { isIP } from 'node:net';
import { type Element, elements, firstContent, SEQUENCE } from './der.ts';

/** The tags of a GeneralName. */
const EMAIL = 0x81;
const DNS = 0x82;
const URI = 0x86;
const IP = 0x87;

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
/** Labels of printable ASCII, none of them empty. */
const DOMAIN = /^([!-\-/-~]+(\.[!-\-/-~]+)*)?$/;
/** RFC 5321 §4.1.2, without quoted strings. */
const MAILBOX = /^[\w!#-'*+\-/=?^`{-~]+(?:\.[\w!#-'*+\-/=?^`{-~]+)*@([^@]+)$/;
const URI_HOST = /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#]*@)?([\w.*~-]+)(?::\d*)?(?:[/?#]|$)/i;
const IPV4_IN_IPV6 = Buffer.from('00000000000000000000ffff', 'hex');

export function isKnownForm({ tag }: Element): boolean {
  return [EMAIL, DNS, URI, IP].includes(tag);
}

export function isWellFormed(name: Element): boolean {
  if (name.tag === IP) return [4, 16].includes(name.content.length);
  return !isKnownForm(name) || name.content.every((byte) => byte < 0x80);
}

/** Whether the extension also constrains forms that `permitsNames` ignores. @throws Error if it is malformed */
export function hasOtherForms(extension: Buffer): boolean {
  return !subtrees(extension).flat().every(isKnownForm);
}

/** Whether the value of a name constraints extension allows all the names. @throws Error if it is malformed */
export function permitsNames(extension: Buffer, names: readonly Element[]): boolean {
  const [permitted, excluded] = subtrees(extension);
  return names.filter(isKnownForm).every((name) => {
    const ofForm = (list: readonly Element[]): Buffer[] =>
      list.filter(({ tag }) => tag === name.tag).map(({ content }) => content);
    const isAllowed = name.tag === IP ? isAddressAllowed : isNameAllowed;
    return isAllowed(name, ofForm(permitted), ofForm(excluded));
  });
}

function subtrees(extension: Buffer): [permitted: Element[], excluded: Element[]] {
  const lists = [...elements(firstContent(extension, SEQUENCE))];
  if (lists.some(({ tag }) => tag !== PERMITTED && tag !== EXCLUDED)) throw new Error('unexpected DER tag');
  const bases = (list: number): Element[] =>
    lists.filter(({ tag }) => tag === list).flatMap(({ content }) => Array.from(elements(content), baseOf));
  return [bases(PERMITTED), bases(EXCLUDED)];
}

/** RFC 5280 forbids a subtree's minimum and maximum. */
function baseOf({ tag, content }: Element): Element {
  const [base, ...bounds] = elements(content);
  if (tag !== SEQUENCE || base === undefined || bounds.length > 0 || !isValidBase(base))
    throw new Error('invalid name constraint');
  return base;
}

function isValidBase(base: Element): boolean {
  if (!isKnownForm(base)) return true;
  if (base.tag === IP) return isRange(base.content);
  const text = lowerCase(base.content);
  if (base.tag === EMAIL && text.includes('@')) return hostOf(base) !== undefined;
  return DOMAIN.test(text.replace(/^\.(?=.)/, '')) && !(base.tag === URI && isIP(text) !== 0);
}

/** The domain in a name; undefined if it has no valid one. */
function hostOf({ tag, content }: Element): string | undefined {
  const text = lowerCase(content);
  const host = tag === DNS ? text : (tag === EMAIL ? MAILBOX : URI_HOST).exec(text)?.[1];
  return host !== undefined && DOMAIN.test(host) && !(tag === URI && isIP(host) !== 0) ? host : undefined;
}

/** Whether the bytes are an address followed by the mask of a prefix. */
function isRange(bytes: Buffer): boolean {
  return [8, 32].includes(bytes.length) && /^f*[8ce]?0*$/.test(bytes.toString('hex', bytes.length / 2));
}

function isAddressAllowed(
  { content }: Element,
  permitted: readonly Buffer[],
  excluded: readonly Buffer[],
): boolean {
  const contains = (range: Buffer): boolean => isInRange(content, range);
  // A range of IPv6 addresses such as ::/0 does not permit an IPv4 address in IPv6 notation.
  const permits = (range: Buffer): boolean => contains(range) && isMapped(range) === isMapped(content);
  return !excluded.some(contains) && (permitted.length === 0 || permitted.some(permits));
}

/** As in Go, a name without a valid domain is refused even if no constraint has its form. */
function isNameAllowed(name: Element, permitted: readonly Buffer[], excluded: readonly Buffer[]): boolean {
  const host = hostOf(name);
  if (host === undefined) return false;
  const localPart = (mailbox: Buffer): Buffer => mailbox.subarray(0, mailbox.indexOf('@'));
  const contains = (base: Buffer): boolean =>
    name.tag === EMAIL && base.includes('@')
      ? lowerCase(base) === lowerCase(name.content) && localPart(base).equals(localPart(name.content))
      : isInDomain(host, lowerCase(base));
  // A wildcard name is excluded if any host that it matches is excluded.
  const overlaps = (base: Buffer): boolean =>
    contains(base) || lowerCase(base).replace(/^[^.]+/, '*') === host;
  return !excluded.some(overlaps) && (permitted.length === 0 || permitted.some(contains));
}

function isMapped(address: Buffer): boolean {
  return address.subarray(0, IPV4_IN_IPV6.length).equals(IPV4_IN_IPV6);
}

function lowerCase(name: Buffer): string {
  return name.toString('latin1').toLowerCase();
}

/** A domain that starts with a dot contains only its subdomains; an empty one contains every host. */
function isInDomain(host: string, domain: string): boolean {
  return domain === '' || host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`);
}

/** @param range an address followed by its mask */
function isInRange(address: Buffer, range: Buffer): boolean {
  return (
    range.length === 2 * address.length &&
    address.every((byte, at) => ((byte ^ range.readUInt8(at)) & range.readUInt8(address.length + at)) === 0)
  );
}
