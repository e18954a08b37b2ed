// An archive span is encrypted to one set of keys, so that any one of them
// restores all of it. Changing the keys begins a new span.
import { createHash } from 'node:crypto';
import type { Head } from '../format/heads.ts';
import { ENCRYPTED } from '../format/names.ts';

const DIGEST_DIGITS = 16;

/** Identifies a set of age public keys without revealing them. Empty for no keys. */
export function recipientsDigest(recipients: readonly string[]): string {
  if (recipients.length === 0) return '';
  const keys = [...new Set(recipients)].sort().join();
  return createHash('sha256').update(keys).digest('hex').slice(0, DIGEST_DIGITS);
}

/** An age file does not show its recipients, so the keys of an encrypted span from Quorate 0.3 are unknown and never match. */
export function hasRecipients({ recipients, object }: Head, digest: string): boolean {
  if (recipients !== undefined) return recipients === digest;
  return digest === '' && !object?.endsWith(ENCRYPTED);
}
