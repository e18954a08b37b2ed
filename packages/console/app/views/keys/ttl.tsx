// The optional TTL of a key or a v2 directory.
import type { VNode } from 'preact';
import { Field } from '../../ui/controls.tsx';

export function TtlField({ initial }: { readonly initial?: number | undefined }): VNode {
  return (
    <Field
      label="TTL in seconds"
      name="ttl"
      initial={String(initial ?? '')}
      placeholder="Never expires"
      optional
    />
  );
}

export function readTtl(field: (name: string) => string): { readonly ttlSeconds: number } | undefined {
  const text = field('ttl').trim();
  if (text === '') return undefined;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new Error('The TTL must be a whole number from 1 to 999999999.');
  return { ttlSeconds: Number(text) };
}
