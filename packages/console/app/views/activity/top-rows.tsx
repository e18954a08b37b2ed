// A table that starts with its first rows.
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { ACTIVITY_ROWS } from '../../limits.ts';
import { Table } from '../../ui/layout.tsx';

interface TopRowsProps<Row> {
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
  readonly empty: string;
  /** The cells of a row. */
  readonly children: (row: Row) => ComponentChildren;
}

export function TopRows<Row>({ columns, rows, empty, children }: TopRowsProps<Row>): VNode {
  const [showsAll, setShowsAll] = useState(false);
  if (rows.length === 0) return <p class="padded muted">{empty}</p>;
  return (
    <>
      <Table columns={columns}>
        {(showsAll ? rows : rows.slice(0, ACTIVITY_ROWS)).map((row, index) => (
          <tr key={index}>{children(row)}</tr>
        ))}
      </Table>
      {rows.length > ACTIVITY_ROWS && (
        <button type="button" class="more" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Show fewer' : `Show all ${rows.length}`}
        </button>
      )}
    </>
  );
}
