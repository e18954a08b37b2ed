// Certificate policies (RFC 5280 §6.1), which Go enforces and OpenSSL ignores. Any policy will do, so of the policy tree only
// the policies that its deepest level expects are kept.
import type { X509Certificate } from 'node:crypto';
import { extensionOf, fieldsOf, itemsOf } from './certificate-fields.ts';
import { elements, firstContent, INTEGER, objectId, unsigned } from './der.ts';

const ANY_POLICY = '551d2000';
/** The tags in the policy constraints extension. */
const REQUIRE_POLICY = 0x80;
const INHIBIT_MAPPING = 0x81;

/**
 * Whether the certificates share a policy, if one of them requires that.
 * @param path from the leaf on, without the anchor
 * @throws Error if an extension is malformed
 */
export function satisfiesPolicies(path: readonly X509Certificate[]): boolean {
  let expected = [ANY_POLICY];
  let hasPolicies = true;
  // Each counts the certificates that may follow before its rule applies.
  let [untilRequired, untilNoMapping, untilNoAny] = [Infinity, Infinity, Infinity];
  for (const certificate of path.toReversed()) {
    const isLeaf = certificate === path[0];
    const { issuer, subject } = fieldsOf(certificate);
    const step = !isLeaf && issuer.equals(subject) ? 0 : 1;
    const listed = (itemsOf(certificate, 'policies') ?? []).map(
      ({ content }) => idsIn(content, 1)[0] as string,
    );
    const valid = listed.flatMap((id) => {
      if (id === ANY_POLICY) return untilNoAny > 0 || step === 0 ? expected : [];
      return expected.includes(id) || expected.includes(ANY_POLICY) ? id : [];
    });
    const mappings = (itemsOf(certificate, 'policyMappings') ?? []).map(({ content }) => idsIn(content, 2));
    // Go accepts this invalid mapping once a certificate has listed no policies.
    if (listed.length === 0) hasPolicies = false;
    if (!isLeaf && hasPolicies && mappings.flat().includes(ANY_POLICY)) return false;
    expected = isLeaf ? valid : mapped(valid, mappings, { isInhibited: untilNoMapping <= 0 });

    const constraint = (tag: number): number => {
      const item = itemsOf(certificate, 'policyConstraints')?.find((each) => each.tag === tag);
      return item === undefined ? Infinity : unsigned(item.content);
    };
    const inhibitAny = extensionOf(certificate, 'inhibitAnyPolicy');
    untilRequired = Math.min(untilRequired - step, constraint(REQUIRE_POLICY));
    untilNoMapping = Math.min(untilNoMapping - step, constraint(INHIBIT_MAPPING));
    untilNoAny = Math.min(
      untilNoAny - step,
      inhibitAny ? unsigned(firstContent(inhibitAny.value, INTEGER)) : Infinity,
    );
  }
  return untilRequired > 0 || expected.length > 0;
}

/** The object identifiers at the start of a sequence's content. */
function idsIn(content: Buffer, count: number): string[] {
  const items = [...elements(content)];
  return Array.from({ length: count }, (_, at) => objectId(items[at]));
}

/** The policies that the next certificate may list. @param mappings pairs of the issuer's and the subject's policy */
function mapped(
  valid: readonly string[],
  mappings: readonly string[][],
  { isInhibited }: { readonly isInhibited: boolean },
): string[] {
  const kept = valid.filter((id) => !mappings.some(([from]) => from === id));
  const applied = isInhibited ? [] : mappings.filter(([from]) => valid.includes(from as string));
  return [...new Set([...kept, ...applied.map(([, to]) => to as string)])];
}
