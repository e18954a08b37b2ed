/** What may enter a bundle. Every rule lists what is kept, so a new label, flag or error text stays out until it is named here. */
import { flagTable } from '@quorate/server/internal';

const HIDDEN = '(hidden)';

/** The scheme, host and port. A path or a query can hold a token. */
export function allowedUrl(url: string): string {
  const [, scheme = '', address] =
    /^(https?:\/\/)?(?:[^/?#]*@)?((?:[\w.-]+|\[[\da-f:.]+\])(?::\d+)?)(?:[/?#][^@]*)?$/i.exec(url.trim()) ??
    [];
  return address === undefined ? HIDDEN : scheme + address;
}

/** The error causes to keep. `tls: ` and `ENOENT: ` are included because `doctor` derives a member's condition from them. */
const CAUSES = new RegExp(
  [
    'connection (refused|closed without a response|reset)|no response within \\d+ ms|i/o timeout|deadline exceeded',
    'no connection|no leader|leader changed|request timed out|too many requests|not supported for learner|is a proxy',
    'permission denied|authentication failed|user name is empty|invalid auth token|has been compacted|corrupt cluster',
    'HTTP \\d{3}\\b|responds? there instead|memberID:\\d+\\s+alarm:(NOSPACE|CORRUPT)',
    '\\btls: |bad certificate|certificate (required|has expired)|unknown authority|does not serve TLS|expects TLS',
    '\\bENOENT: |\\bE(ACCES|AI_AGAIN|CONNREFUSED|CONNRESET|HOSTUNREACH|IO|NETUNREACH|NOSPC|NOTFOUND|TIMEDOUT)\\b',
    'no member (that responds )?has --archive-url or --backup-dir|could cause an election|another profile is running|no inspector',
  ].join('|'),
  'g',
);

/** The known causes that an error names. */
export function allowedError(text: string): string {
  const causes = [...new Set(text.match(CAUSES))];
  return causes.join(', ').replaceAll(': , ', ': ').replace(/: $/, `: ${HIDDEN}`) || HIDDEN;
}

/** Labels whose values a member chooses from a fixed set, or which are IDs, versions or numbers. */
const LABELS = new Set(
  `From Local Remote To Type action alarm_type api auto_compaction cluster_version cluster_version_limit code directory
  grpc_code grpc_method grpc_service grpc_type history_id kind le limit major member method minor mode name op patch quantile
  queue reason resource result self_heal server_go_version server_id server_version space stage state status success type
  v2 version wal_dir`.split(/\s+/),
);
const PLAIN_LABEL_VALUE = /^[\w.,+' -]*$/;
const SAMPLE = /^(\w+)(?:\{(.*)\})? ([-+\d.e]+|[-+]?Inf|NaN)$/;
const TYPE_LINE = /^# TYPE \w+ (counter|gauge|histogram|summary|untyped)$/;

/**
 * Creates a filter for metrics pages. It replaces the values of labels outside `LABELS` with numbers, so that series stay
 * distinct and can be compared between pages.
 */
export function metricsFilter(): (page: string) => string {
  const numbers = new Map<string, number>();
  const allowedLabel = ([whole, name = '', value = '']: RegExpMatchArray): string => {
    if ((LABELS.has(name) && PLAIN_LABEL_VALUE.test(value)) || /^#\d{1,3}$/.test(value)) return whole;
    if (!numbers.has(value)) numbers.set(value, numbers.size + 1);
    return `${name}="hidden-${numbers.get(value)}"`;
  };
  const allowedLine = (line: string): string => {
    if (TYPE_LINE.test(line)) return `${line}\n`;
    const [, name, labels = '', value] = SAMPLE.exec(line) ?? [];
    if (name === undefined) return '';
    const kept = Array.from(labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/gs), allowedLabel).join();
    return `${name}${kept && `{${kept}}`} ${value}\n`;
  };
  return (page) => page.split('\n').map(allowedLine).join('');
}

/** Flags that take text, but only a name, a mode or a number. */
const TEXT_FLAGS = [
  'name',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'cluster-version-limit',
  'feature-gates',
];

function allowedValue({ name, kind }: (typeof flagTable)[number], value: string): string {
  if (kind.type === 'urls') return value.includes('@') ? HIDDEN : value.split(',').map(allowedUrl).join();
  if (kind.type === 'choice') return kind.choices.includes(value) ? value : HIDDEN;
  const isAllowed = ['bool', 'int', 'duration'].includes(kind.type)
    ? /^(true|false|-?\d[\d.hmnsu]*)$/i.test(value)
    : TEXT_FLAGS.includes(name) && /^[\w.,=-]*$/.test(value);
  return isAllowed ? value : HIDDEN;
}

/** Filters a command line, which Go etcd publishes unredacted. Drops unknown flags, and hides values that are not allowed. */
export function allowedFlags(words: readonly string[]): string[] {
  const flags: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const [, name = '', attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(words[at] as string) ?? [];
    const spec = flagTable.find((one) => one.name === name || one.aliases.includes(name));
    if (spec === undefined) continue;
    const value = attached ?? (spec.kind.type === 'bool' ? 'true' : (words[++at] ?? ''));
    flags.push(`--${name}=${allowedValue(spec, value)}`);
  }
  return flags;
}

/** The fields that are numbers or booleans. IDs are in hex. */
export function allowedFields(object: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(object ?? {})
      .filter(([, value]) => ['number', 'boolean', 'bigint'].includes(typeof value))
      .map(([name, value]) => [name, typeof value === 'bigint' ? value.toString(16) : value]),
  );
}
