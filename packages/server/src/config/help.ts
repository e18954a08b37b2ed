// The help text and the flag reference of the manual, both made from the flag table.
import type { FlagSpec } from './flag-spec.ts';
import { flagTable } from './flag-table.ts';

/** What `etcd -h` prints first, and what follows a malformed command line. */
export const usage = `Usage:

  etcd [flags]
    Start an etcd server.

  etcd --version
    Show the version of etcd.

  etcd -h | --help
    Show this help.

  etcd --config-file FILE
    Read the settings from a YAML or JSON file. Other flags and ETCD_* variables are then ignored.

  etcd gateway start [flags]
    Forward TCP connections to a cluster.

  etcd grpc-proxy start [flags]
    Proxy the v3 API, with watch coalescing, a cache and namespaces.

  etcd discovery-service [flags]
    Issue and serve token URLs for --discovery.
`;

function sections(): Map<string, FlagSpec[]> {
  const found = new Map<string, FlagSpec[]>();
  for (const spec of flagTable) {
    if (spec.status === 'ignored') continue;
    const rows = found.get(spec.section) ?? [];
    rows.push(spec);
    found.set(spec.section, rows);
  }
  return found;
}

function defaultOf(spec: FlagSpec): string {
  return spec.name === 'data-dir' ? '${name}.etcd' : spec.fallback;
}

function description({ status, help }: FlagSpec): string {
  if (status === 'noop') return `Has no effect. ${help}`;
  return status === 'planned' ? `${help} [not supported by this release]` : help;
}

/** The whole help text. */
export function helpText(): string {
  const parts = [usage];
  for (const [title, rows] of sections()) {
    parts.push(`\n${title}:\n`);
    for (const spec of rows) {
      parts.push(`  --${spec.name} '${defaultOf(spec)}'\n    ${description(spec)}\n`);
    }
  }
  return parts.join('');
}

/** The reference of all flags in Markdown, which ends docs/reference/SETTINGS.md. */
export function flagsPage(): string {
  const cell = (text: string): string => text.replaceAll('|', '\\|');
  const lines = ['## Flags', '', '`npm run generate` writes this section from the flag table.'];
  for (const [title, rows] of sections()) {
    lines.push('', `### ${title}`, '', '| Flag | Default | Meaning |', '|---|---|---|');
    for (const spec of rows) {
      const fallback = defaultOf(spec) === '' ? '' : `\`${cell(defaultOf(spec))}\``;
      const names = [spec.name, ...spec.aliases].map((name) => `\`--${name}\``);
      lines.push(`| ${names.join(', ')} | ${fallback} | ${cell(description(spec))} |`);
    }
  }
  return `${lines.join('\n')}\n`;
}
