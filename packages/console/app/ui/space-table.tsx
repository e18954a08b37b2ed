// Prefixes and keys ranked by the space that they use.

import { formatCount, formatSize, OTHER, unescapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { PAGE_ROWS } from '../limits.ts';
import { type Api, link, separatorOf } from '../state.ts';
import { Bar, Table } from './layout.tsx';

export interface SpaceRow {
  /** Escaped. */
  readonly name: string;
  readonly keys: number;
  readonly liveBytes: number;
  /** Undefined if the history was not measured. */
  readonly historyBytes?: number;
}

export interface Ranking {
  readonly total: SpaceRow;
  /** Largest first. */
  readonly prefixes: readonly SpaceRow[];
}

interface SpaceTableProps {
  readonly api: Api;
  readonly ranking: Ranking;
  /** What a name without a final separator stands for. */
  readonly leaves: 'key' | 'prefix';
}

const bytesOf = ({ liveBytes, historyBytes = 0 }: SpaceRow): number => liveBytes + historyBytes;

export function SpaceTable({ api, ranking: { total, prefixes }, leaves }: SpaceTableProps): VNode {
  const sizes = total.historyBytes === undefined ? ['Size'] : ['Current', 'History'];
  return (
    <Table columns={['Largest first', 'Keys', ...sizes, 'Share']}>
      {prefixes.slice(0, PAGE_ROWS).map((row, index) => (
        <tr key={index}>
          <td>
            {row.name === OTHER ? (
              <span class="muted">{OTHER}</span>
            ) : (
              <a
                class="mono"
                href={link('keys', api, {
                  [row.name.endsWith(separatorOf(api)) ? 'prefix' : leaves]: unescapeBytes(row.name),
                })}
              >
                {row.name}
              </a>
            )}
          </td>
          <td>{formatCount(row.keys)}</td>
          <td class="nowrap">{formatSize(row.liveBytes)}</td>
          {row.historyBytes !== undefined && <td class="nowrap">{formatSize(row.historyBytes)}</td>}
          <td class="share">
            <Bar share={bytesOf(row) / bytesOf(total)} />
          </td>
        </tr>
      ))}
    </Table>
  );
}
