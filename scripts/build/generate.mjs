// Regenerates the committed generated files: the message codecs, the flag reference in docs/reference/SETTINGS.md, and docs/reference/API.md.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root, setUp } from '../setup.mjs';
import { apiReference } from './api-reference.mjs';

const generator = join(root, 'packages', 'proto', 'scripts', 'generate.mjs');
const { status } = spawnSync(process.execPath, [generator], { stdio: 'inherit' });
if (status !== 0) process.exit(status ?? 1);
setUp();
const { flagsPage } = await import(
  pathToFileURL(join(root, 'packages', 'server', 'dist', 'internal.js')).href
);
const page = join(root, 'docs', 'reference', 'SETTINGS.md');
const [introduction] = readFileSync(page, 'utf8').split(/^## Flags$/m);
writeFileSync(page, introduction + flagsPage());
writeFileSync(join(root, 'docs', 'reference', 'API.md'), apiReference());
