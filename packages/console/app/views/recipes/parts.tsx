// What the cards of all recipes have in common.
import { type Bytes, escapeBytes, hexId } from '@quorate/admin';
import type { ComponentChildren, VNode } from 'preact';
import { link } from '../../state.ts';
import { Badge, Card, type Parent } from '../../ui/layout.tsx';

export interface RecipeProps {
  readonly name: Bytes;
}

interface CardProps extends RecipeProps, Parent {
  readonly kind: string | undefined;
  readonly summary?: ComponentChildren;
}

export function RecipeCard({ name, kind, summary, children }: CardProps): VNode {
  const title = (
    <span class="row">
      <a class="breadcrumbs" href={link('keys', 'v3', { prefix: `${name}/` })}>
        {escapeBytes(name)}
      </a>
      {kind && <Badge>{kind}</Badge>}
    </span>
  );
  return (
    <Card title={title} actions={<span class="muted">{summary}</span>}>
      {children}
    </Card>
  );
}

export function LeaseLink({ lease }: { readonly lease: string }): VNode {
  return (
    <a class="mono" href={link('leases', 'v3', { id: hexId(lease) })}>
      {hexId(lease)}
    </a>
  );
}

export function formatTime(timeMs: number): string {
  const date = new Date(timeMs);
  return Number.isNaN(date.getTime())
    ? 'an invalid time'
    : date.toISOString().replace(/T(.{8}).*/, ' $1 UTC');
}
