// The cluster's state as every page shows it, so that no page looks healthy when the cluster is not.

import { type Finding, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { cluster } from '../api/cluster.ts';
import { status } from '../api/health.ts';
import { link, useShared } from '../state.ts';
import { Badge, Notice, type Parent } from './layout.tsx';

export function Connection(): VNode {
  const { data, error } = useShared(cluster);
  const { health, outage } = useShared(status);
  const problems = health?.findings.length ?? 0;
  const tone = outage || error ? 'bad' : (health?.tone ?? '');
  const name = data?.current?.name ?? 'a member';
  return (
    <a class="connection" href={link('cluster')}>
      <span class={`dot ${tone}`} />
      <span>
        {health ? `Connected to ${name}` : outage || error ? 'Not connected' : 'Connecting…'}
        {problems > 0 && <small class={tone}>{plural(problems, 'problem')}</small>}
      </span>
    </a>
  );
}

export function Advice({ finding: { advice, command } }: { readonly finding: Finding }): VNode {
  return (
    <span class="advice">
      {advice} <code>{command}</code>
    </span>
  );
}

/** Why requests fail, or else the most serious critical finding. */
export function Outage({ hasLink = false }: { readonly hasLink?: boolean }): VNode | null {
  const { health, outage } = useShared(status);
  const critical = health?.findings.find(({ severity }) => severity === 'critical');
  if (outage === undefined && critical === undefined) return null;
  const details = hasLink && health && (
    <a class="button" href={link('cluster')}>
      Details
    </a>
  );
  return (
    <Notice tone="bad" title={outage?.title ?? critical?.problem} actions={details}>
      {outage?.detail ?? (critical && <Advice finding={critical} />)}
    </Notice>
  );
}

/** Marks an open watch. A member without a leader keeps watches open although they receive nothing. */
export function Live({ children }: Parent): VNode {
  const { isServing, outage, health } = useShared(status);
  const isKnown = outage ?? health;
  return (
    <Badge tone={isServing ? 'good' : isKnown && 'bad'}>
      <span class="dot" />
      {isServing ? children : isKnown ? 'Stalled' : 'Connecting'}
    </Badge>
  );
}
