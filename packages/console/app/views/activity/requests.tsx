// The traffic of the last minute by prefix, user, client address or method.

import {
  type Activity,
  formatPerSecond,
  formatSize,
  MEASURES,
  type Measure,
  perSecond,
  rank,
  type Usage,
  unescapeBytes,
} from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { link } from '../../state.ts';
import { Choice, Picker } from '../../ui/controls.tsx';
import { Badge, Bar, Card } from '../../ui/layout.tsx';
import { TopRows } from './top-rows.tsx';

const GROUPS = { Prefix: 'prefixes', User: 'users', Client: 'clients', Method: 'methods' } as const;
type Group = keyof typeof GROUPS;

export const MEASURE_NAMES: Readonly<Record<Measure, string>> = {
  requests: 'Requests',
  writes: 'Writes',
  errors: 'Errors',
  bytesIn: 'Received',
  bytesOut: 'Sent',
  keysScanned: 'Keys scanned',
};

export function formatRate(activity: Activity, usage: Usage, measure: Measure): string {
  const isSize = measure === 'bytesIn' || measure === 'bytesOut';
  return `${isSize ? formatSize(perSecond(activity, usage[measure])) : formatPerSecond(activity, usage[measure])}/s`;
}

function Name({ usage: { name, api }, group }: { readonly usage: Usage; readonly group: Group }): VNode {
  return (
    <>
      {group === 'Prefix' && api !== '' && name.endsWith('/') ? (
        <a class="mono" href={link('keys', api, { prefix: unescapeBytes(name) })}>
          {name}
        </a>
      ) : (
        <span class="mono">{name}</span>
      )}{' '}
      {api === 'v2' && <Badge>v2</Badge>}
    </>
  );
}

export function Requests({ activity }: { readonly activity: Activity }): VNode {
  const [group, setGroup] = useState<Group>('Prefix');
  const [order, setOrder] = useState<Measure>('requests');
  const orders = MEASURES.map(
    (measure) => [measure, `Sort by ${MEASURE_NAMES[measure].toLowerCase()}`] as const,
  );
  const actions = (
    <>
      <Choice options={Object.keys(GROUPS) as Group[]} value={group} onChange={setGroup} />
      <Picker label="Order" options={orders} value={order} onChange={setOrder} />
    </>
  );
  return (
    <Card title="Requests" actions={actions}>
      <TopRows
        columns={[group, ...MEASURES.map((measure) => MEASURE_NAMES[measure]), 'Share']}
        rows={rank(activity[GROUPS[group]], order)}
        empty="No requests in the last minute."
      >
        {(usage) => (
          <>
            <td>
              <Name usage={usage} group={group} />
            </td>
            {MEASURES.map((measure) => (
              <td key={measure} class={usage[measure] === 0 ? 'nowrap muted' : 'nowrap'}>
                {formatRate(activity, usage, measure)}
              </td>
            ))}
            <td class="share">
              <Bar share={usage[order] / (activity.total[order] || 1)} />
            </td>
          </>
        )}
      </TopRows>
    </Card>
  );
}
