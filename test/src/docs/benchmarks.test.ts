import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { renderPage } from '../../../bench/dist/page.js';
import { readResults } from '../../../bench/dist/results.js';

test('the benchmark page matches the recorded results', () => {
  const page = readFileSync(new URL('../../../docs/BENCHMARKS.md', import.meta.url), 'utf8');
  assert.equal(page, renderPage(readResults()), 'run: npm run bench -- --render');
});

test('a lower rate and a higher cost are listed as losses, by their medians', () => {
  const series = [
    { row: 'slow', name: 'throughput', unit: '/s', quorate: [1, 90, 2], go: [4, 4, 4] },
    { row: 'slow', name: 'p99', unit: 'ms', quorate: [3], go: [1] },
    { row: 'fast', name: 'throughput', unit: '/s', quorate: [3], go: [1] },
    { row: 'fast', name: 'p99', unit: 'ms', quorate: [1], go: [3] },
  ];
  const page = renderPage({ v2: { series, conditions: '', command: '', workloads: [] } });
  assert.match(page, /is better\n\n- slow: throughput 0\.50×, p99 3\.00×\n\n/);
  assert.match(page, /## Not measured\n\n- Three members/);
});
