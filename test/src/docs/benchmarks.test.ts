import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { renderChart } from '../../../bench/dist/chart.js';
import { renderPage } from '../../../bench/dist/page.js';
import { renderReadme } from '../../../bench/dist/readme.js';
import { readResults } from '../../../bench/dist/results.js';

test('the benchmark page and its chart match the recorded results', () => {
  const read = (name: string): string =>
    readFileSync(new URL(`../../../docs/reference/${name}`, import.meta.url), 'utf8');
  assert.equal(read('BENCHMARKS.md'), renderPage(readResults()), 'run: npm run bench -- --render');
  assert.equal(read('benchmarks.svg'), renderChart(readResults()), 'run: npm run bench -- --render');
});

test("the README's figures match the recorded results, and new results replace them", () => {
  const readme = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8');
  assert.equal(readme, renderReadme(readme, readResults()), 'run: npm run bench -- --render');
  const series = [
    { row: 'a disk hangs', name: 'failed', unit: '%', quorate: [0.01, 9, 0.0996], go: [30.4] },
    { row: 'a disk hangs', name: 'p99', unit: 'ms', quorate: [3], go: [1] },
  ];
  const incidents = { series, date: '', commit: '', software: '', machine: '', command: '', workloads: [] };
  const cold = [
    { row: 'first puts', name: 'throughput', unit: '/s', quorate: [704], go: [1000] },
    { row: 'first puts', name: 'p99', unit: 'ms', quorate: [1], go: [3] },
  ];
  const rendered = renderReadme(readme, { incidents, 'cold-start': { ...incidents, series: cold } });
  assert.match(rendered, /\|---\|\n\| [^|]+ new members \| \*\*0\.70×\*\* \| 0\.33× \|\n\n/);
  assert.match(rendered, /\|---\|\n\| A disk hangs \| 0\.1 % \| 30 % \|\n\n<!-- end of incidents/);
  assert.equal(renderReadme(rendered, readResults()), readme);
});

test('a lower rate and a higher cost are shown as losses, by their medians', () => {
  const series = [
    { row: 'slow', name: 'throughput', unit: '/s', quorate: [1, 90, 2], go: [4, 4, 4] },
    { row: 'slow', name: 'p99', unit: 'ms', quorate: [3], go: [1] },
    { row: 'fast', name: 'throughput', unit: '/s', quorate: [3], go: [1] },
    { row: 'fast', name: 'p99', unit: 'ms', quorate: [1], go: [4] },
  ];
  const results = {
    'cold-start': {
      series,
      date: '',
      commit: 'abc1234',
      software: '',
      machine: '',
      command: '',
      workloads: [],
    },
  };
  const page = renderPage(results);
  assert.ok(
    page.includes('| slow | **2 (0.50×)** | **3 (3.00×)** |\n| fast | 3 (3.00×) | 1 (0.25×) |'),
    page,
  );
  assert.deepEqual(page.match(/^## .*/gm), ['## Cold start', '## Method']);
  assert.deepEqual(renderChart(results).match(/"end">[\d.]+×/g), ['"end">2.0×', '"end">3.0×']);
});
