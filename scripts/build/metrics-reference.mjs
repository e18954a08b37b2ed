// Renders docs/reference/METRICS.md from the calls that register Quorate's own metrics.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesUnder, root } from '../setup.mjs';

const NAME = /'(quorate_\w+)'/g;
const REGISTRATION = /\.(gauge|counter|histogram)s?\(\s*'(quorate_\w+)',\s*(['"])(.+?)\3,/g;

const INTRODUCTION = `# Metrics

\`npm run generate\` writes this page from the code. It lists the metrics that Quorate adds to
[etcd's](COMPATIBILITY.md#metrics). Those of an optional feature appear only while a member uses it.
[Monitoring](../MONITORING.md) says where they are served and which to watch.

| Metric | Type | Meaning |
|---|---|---|
`;

export function metricsReference() {
  const source = filesUnder(join(root, 'packages', 'server', 'src'))
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .map((file) => readFileSync(file, 'utf8'))
    .join('\n');
  const rows = new Map(
    Array.from(source.matchAll(REGISTRATION), ([, type, name, , help]) => [
      name,
      `| \`${name}\` | ${type} | ${help.replace(/--[a-z\d-]+/g, '`$&`')} |\n`,
    ]),
  );
  for (const [, name] of source.matchAll(NAME))
    if (!rows.has(name)) throw new Error(`${name} is not registered with a literal name and help text`);
  return INTRODUCTION + [...rows.values()].sort().join('');
}
