/** The tables of `etcdctl top` as lines of text. Numbers come first, so that a long key does not push them off the screen. */
import {
  type Activity,
  describeQuota,
  formatCount,
  formatPerSecond,
  formatSize,
  type Measure,
  perSecond,
  plural,
  rank,
  type Space,
  type Usage,
} from '@quorate/admin';

export interface Table {
  readonly header: readonly string[];
  /** The number of leading columns that hold numbers. */
  readonly numberColumns: number;
  readonly rows: readonly (readonly string[])[];
  /** The headers of the columns that a narrow terminal omits, in this order. */
  readonly optional?: readonly string[];
}

/** The minimum width of the last column, which names the key. */
const NAME_WIDTH = 28;

const withApi = (api: string, name: string): string => (api === 'v2' ? `v2 ${name}` : name);

export function summaryOf(activity: Activity): string {
  const { total, windowSeconds, watcherCount, leaseCount } = activity;
  const rate = (count: number): number => perSecond(activity, count);
  return (
    `Last ${Math.round(windowSeconds)} s: ${formatPerSecond(activity, total.requests)} requests/s, ` +
    `${formatSize(rate(total.bytesIn))}/s in, ${formatSize(rate(total.bytesOut))}/s out, ` +
    `${plural(total.errors, 'error')}, ${plural(watcherCount, 'watcher')}, ${plural(leaseCount, 'lease')}`
  );
}

export function activityTables(activity: Activity, sortBy: Measure): Table[] {
  const count = (total: number): string => formatPerSecond(activity, total);
  const size = (total: number): string => formatSize(perSecond(activity, total));
  const usage = (title: string, rows: readonly Usage[]): Table => ({
    header: ['REQ/S', 'WRITES/S', 'IN/S', 'OUT/S', 'SCANNED/S', 'ERRORS', title],
    numberColumns: 6,
    optional: [sortBy === 'writes' ? 'SCANNED/S' : 'WRITES/S'],
    rows: rank(rows, sortBy).map((row) => [
      ...[count(row.requests), count(row.writes), size(row.bytesIn), size(row.bytesOut)],
      ...[count(row.keysScanned), formatCount(row.errors), withApi(row.api, row.name)],
    ]),
  });
  return [
    usage('PREFIX', activity.prefixes),
    usage('USER', activity.users),
    usage('CLIENT', activity.clients),
    usage('METHOD', activity.methods),
    {
      header: ['SLOWEST', 'AGO', 'IN', 'OUT', 'SCANNED', 'MEMBER', 'CLIENT', 'USER', 'REQUEST'],
      numberColumns: 5,
      optional: ['IN', 'AGO', 'MEMBER', 'SCANNED', 'OUT'],
      rows: activity.slowest.map((row) => [
        ...[`${formatCount(row.durationMs)} ms`, `${Math.round(row.ageMs / 1000)} s`],
        ...[formatSize(row.bytesIn), formatSize(row.bytesOut), formatCount(row.keysScanned)],
        ...[row.member, row.client, row.user],
        [row.method, row.error && `(${row.error})`, row.range].filter(Boolean).join(' '),
      ]),
    },
    {
      header: ['WATCHERS', 'LAG', 'BUFFERED', 'MEMBER', 'CLIENT', 'USER', 'RANGE'],
      numberColumns: 3,
      optional: ['BUFFERED', 'MEMBER'],
      rows: activity.watchers.map((row) => [
        ...[formatCount(row.count), formatCount(row.lag), formatSize(row.bufferedBytes)],
        ...[row.member, row.client, row.user, withApi(row.api, row.range)],
      ]),
    },
    {
      header: ['LEASES', 'KEYS', 'CLIENT', 'USER'],
      numberColumns: 2,
      rows: activity.leases.map((row) => [
        formatCount(row.leases),
        formatCount(row.keys),
        row.client,
        row.user,
      ]),
    },
    {
      header: ['HELD BACK', 'WAITING', 'MEAN WAIT', 'REFUSED', 'QUEUE', 'MEMBER', 'CLIENT', 'USER'],
      numberColumns: 4,
      optional: ['MEMBER', 'WAITING', 'QUEUE'],
      rows: activity.heldBack.map((row) => [
        ...[formatCount(row.queued), formatCount(row.waiting)],
        `${formatCount(row.waitedMs / Math.max(1, row.queued - row.waiting))} ms`,
        ...[formatCount(row.refused), row.queue, row.member, row.client, withApi(row.api, row.user)],
      ]),
    },
  ];
}

export function spaceTable({ total, prefixes }: Space): Table {
  return {
    header: ['SIZE', 'CURRENT', 'HISTORY', 'KEYS', 'REVISIONS', 'PREFIX'],
    numberColumns: 5,
    rows: [{ ...total, name: '(total)' }, ...prefixes].map(
      ({ liveBytes, historyBytes, keys, revisions, name }) => [
        ...[liveBytes + historyBytes, liveBytes, historyBytes].map(formatSize),
        ...[formatCount(keys), formatCount(revisions), name],
      ],
    ),
  };
}

export function quotaTable({ quotas }: Space): Table {
  return {
    header: ['USED', 'SIZE', 'KEYS', 'EXCEEDED', 'MODE', 'QUOTA'],
    numberColumns: 4,
    rows: quotas.map((quota) => {
      const { used, size, keys, exceeded, mode } = describeQuota(quota);
      return [used, size, keys, exceeded, mode, quota.name];
    }),
  };
}

/** The header and at most `maxRows` rows, for a terminal that is `maxWidth` characters wide. */
export function linesOf(
  { header, numberColumns, rows, optional = [] }: Table,
  maxRows: number,
  maxWidth = Number.POSITIVE_INFINITY,
): string[] {
  const lines = [header, ...rows.slice(0, maxRows)];
  const widths = header.map((_, column) =>
    Math.max(column < numberColumns ? 8 : 0, ...lines.map((cells) => cells[column]?.length ?? 0)),
  );
  const pad = (cell: string, column: number): string => {
    if (column === header.length - 1) return cell;
    return column < numberColumns ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0);
  };
  let shown = [...header.keys()];
  for (const title of optional) {
    const width = shown.slice(0, -1).reduce((sum, column) => sum + (widths[column] ?? 0) + 2, NAME_WIDTH);
    if (width > maxWidth) shown = shown.filter((column) => header[column] !== title);
  }
  return lines.map((cells) => shown.map((column) => pad(cells[column] ?? '', column)).join('  '));
}

/** The largest number of rows per table, at least one, at which all tables and their headers fit into `height` lines. */
export function rowsThatFit(tables: readonly Table[], height: number): number {
  const linesWith = (rows: number): number =>
    tables.reduce((lines, table) => lines + 1 + Math.min(rows, table.rows.length), 0);
  let rows = 1;
  while (rows < height && linesWith(rows + 1) <= height) rows++;
  return rows;
}
