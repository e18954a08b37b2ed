// Name constraints (RFC 5280 §4.2.1.10) on DNS names and IP addresses. A constraint of another form is never satisfied
// by a name that it could apply to.
import { type Element, elements, firstContent, SEQUENCE } from './der.ts';

/** The tags of a GeneralName. */
const EMAIL = 0x81;
const DNS = 0x82;
const URI = 0x86;
const IP = 0x87;
/** Forms whose constraints apply only to alternative names of the same form. */
const KNOWN_FORMS: readonly number[] = [EMAIL, DNS, URI, IP];

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const HOST_NAME = /^(\*\.)?[\w-]+(\.[\w-]+)*$/;
/** A constraint's domain: labels of printable ASCII, none of them empty. */
const DOMAIN = /^(\.?[!-\-/-~]+(\.[!-\-/-~]+)*)?$/;
const IPV4_IN_IPV6 = Buffer.from('00000000000000000000ffff', 'hex');

/** The names in the value of a subject alternative name extension. @throws Error if it is malformed */
export function generalNames(extension: Buffer): Element[] {
  return [...elements(firstContent(extension, SEQUENCE))];
}

export function dnsName(name: string): Element {
  return { tag: DNS, content: Buffer.from(name) };
}

/** Whether the value of a name constraints extension allows all the names. @throws Error if it is malformed */
export function permitsNames(extension: Buffer, names: readonly Element[]): boolean {
  const lists = [...elements(firstContent(extension, SEQUENCE))];
  if (lists.some(({ tag }) => tag !== PERMITTED && tag !== EXCLUDED)) throw new Error('unexpected DER tag');
  const bases = (list: number): Element[] =>
    lists.filter(({ tag }) => tag === list).flatMap(({ content }) => Array.from(elements(content), baseOf));
  const [permitted, excluded] = [bases(PERMITTED), bases(EXCLUDED)];
  if ([...permitted, ...excluded].some(({ tag }) => !KNOWN_FORMS.includes(tag))) return false;
  return names.every((name) => {
    const ofForm = (list: readonly Element[]): Buffer[] =>
      list.filter(({ tag }) => tag === name.tag).map(({ content }) => content);
    return isAllowed(name, ofForm(permitted), ofForm(excluded));
  });
}

/** RFC 5280 forbids a subtree's minimum and maximum. */
function baseOf({ tag, content }: Element): Element {
  const [base, ...bounds] = elements(content);
  if (tag !== SEQUENCE || base === undefined || bounds.length > 0) throw new Error('unsupported subtree');
  if (base.tag === IP ? !isRange(base.content) : !DOMAIN.test(domainOf(base)))
    throw new Error('malformed subtree');
  return base;
}

/** Whether the bytes are an address followed by the mask of a prefix. */
function isRange(bytes: Buffer): boolean {
  return [8, 32].includes(bytes.length) && /^f*[8ce]?0*$/.test(bytes.toString('hex', bytes.length / 2));
}

function domainOf({ tag, content }: Element): string {
  return KNOWN_FORMS.includes(tag) ? content.toString('latin1') : '';
}

function isAllowed(
  { tag, content }: Element,
  permitted: readonly Buffer[],
  excluded: readonly Buffer[],
): boolean {
  if (permitted.length + excluded.length === 0) return true;
  if (tag === IP) {
    const contains = (range: Buffer): boolean => isInRange(content, range);
    // As in Go, a range of IPv6 addresses such as ::/0 does not permit an IPv4 address in IPv6 notation.
    const permits = (range: Buffer): boolean => contains(range) && isMapped(range) === isMapped(content);
    return !excluded.some(contains) && (permitted.length === 0 || permitted.some(permits));
  }
  const host = lowerCase(content);
  if (tag !== DNS || !HOST_NAME.test(host)) return false;
  const contains = (domain: string): boolean => isInDomain(host, domain);
  // A wildcard name is excluded if any host that it matches is excluded.
  const overlaps = (domain: string): boolean => contains(domain) || domain.replace(/^[^.]+/, '*') === host;
  return (
    !excluded.map(lowerCase).some(overlaps) &&
    (permitted.length === 0 || permitted.map(lowerCase).some(contains))
  );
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
