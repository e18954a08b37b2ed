import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { measureSteal } from '../../../bench/dist/conditions.js';
import { pictures, renderPage } from '../../../bench/dist/page.js';
import { pathOf } from '../../../bench/dist/plots/picture.js';
import { renderReadme } from '../../../bench/dist/readme.js';
import { pool, readResults, type SectionResult, type Series } from '../../../bench/dist/results.js';
import { advantageOf, comparison } from '../../../bench/dist/tables.js';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

function run(...series: Series[]): SectionResult {
  return {
    series,
    date: '',
    commit: '',
    code: 'a',
    software: '',
    machine: '',
    command: '',
    workloads: ['puts'],
  };
}

function rate(quorate: number[], go: number[]): Series {
  return { row: 'first puts', name: 'throughput', unit: '/s', quorate, go };
}

test('the benchmark page matches the recorded results', () => {
  assert.equal(
    read('docs/reference/BENCHMARKS.md'),
    renderPage(readResults()),
    'run: npm run bench -- --render',
  );
});

test('the page shows every stored measure that Go etcd won in every round', () => {
  const lines = read('docs/reference/BENCHMARKS.md').split('\n');
  const losses = Object.values(readResults())
    .flatMap(({ series }) => series)
    .filter((one) => one.go.length > 0 && advantageOf(one).high < 1);
  assert.ok(losses.length > 0);
  const isShown = (one: Series) =>
    lines.some((line) => line.includes(one.row) && line.includes(comparison(one)));
  assert.deepEqual(
    losses.filter((one) => !isShown(one)),
    [],
  );
});

test('a loss in a section that no question covers is listed, and a mixed result is not', () => {
  const page = renderPage({ new: run(rate([1, 1], [2, 4]), { ...rate([1, 3], [2, 2]), row: 'mixed' }) });
  assert.match(page, /^- `new`, first puts †: throughput \*\*0\.38× /m);
  assert.doesNotMatch(page, /`new`, mixed/);
});

test('the plots match the recorded results, and none is left over', () => {
  const all = pictures(readResults());
  for (const picture of all)
    assert.ok(
      read(`docs/reference/${pathOf(picture)}`) === picture.draw(),
      `${pathOf(picture)} is outdated; run: npm run bench -- --render`,
    );
  const files = readdirSync(new URL('../../../docs/reference/plots', import.meta.url));
  assert.deepEqual(files.map((file) => `plots/${file}`).sort(), all.map(pathOf).sort());
});

test('a plot puts a loss on the left, whether it is a rate or a cost, and keeps ratios of zero and infinity', () => {
  const cost = (quorate: number[], go: number[]): Series => ({ ...rate(quorate, go), unit: 'ms' });
  assert.deepEqual(advantageOf(cost([1, 2, 8], [4, 4, 4])), { low: 0.5, middle: 2, high: 4 });
  const rows = [cost([1], [0]), rate([1], [10]), cost([0], [0]), cost([1], [10]), cost([0], [1])];
  const [picture] = pictures({ 'cold-start': run(...rows.map((one, at) => ({ ...one, row: `row ${at}` }))) });
  const dots = /aria-label="dot".*?<\/g>/s.exec(picture?.draw() ?? '')?.[0] ?? '';
  const positions = [...dots.matchAll(/<path [^>]*transform="translate\(([\d.]+)/g)].map(([, x]) =>
    Number(x),
  );
  const [, , equal = 0, tenfold = 0] = positions;
  assert.ok(equal < tenfold);
  const factors = positions.map((x) => (10 ** ((x - equal) / (tenfold - equal))).toPrecision(2));
  assert.deepEqual(factors, ['0.033', '0.10', '1.0', '10', '30']);
});

test("the README's figures match the recorded results, and new results replace them", () => {
  const readme = read('README.md');
  assert.equal(readme, renderReadme(readme, readResults()), 'run: npm run bench -- --render');
  const rendered = renderReadme(readme, {
    production: run(
      { row: 'first 50000 puts', name: 'RSS', unit: 'MiB', quorate: [0.01, 9, 0.0996], go: [30.4, 30, 31] },
      { ...rate([704], [1000]), row: 'put 256 B to a follower (1 × 1)' },
    ),
    'slow-disk': {
      ...run({ ...rate([1], [1]), row: 'first 60000 puts', name: 'p99' }),
      software: 'Quorate 0.1.0, Go etcd 3.7.5',
    },
  });
  for (const row of [
    'slow disks (measured on 0.1.0) † |',
    'through a follower † | 704/s | 1000/s | worse |',
    'after those puts † | 0.0996 MiB | 30.4 MiB | better |',
    'gets from 1000 clients | not measured |',
  ])
    assert.ok(rendered.includes(row), row);
  assert.equal(renderReadme(rendered, readResults()), readme);
});

test('the page marks a section of another build, and names that build once, with its machine', () => {
  const page = renderPage({
    'cold-start': { ...run(rate([1], [1])), software: 'Quorate 0.1.0', machine: 'two cores', date: 'today' },
  });
  assert.ok(page.includes('`cold-start` on [another build](#method)'));
  assert.deepEqual(page.match(/.*0\.1\.0.*/g), ['| Quorate 0.1.0 | two cores | today | `cold-start` (1) |']);
});

test('a lower rate or a higher cost in every round is a loss, and only a median near 1 is about equal', () => {
  const cost = (quorate: number[], go: number[]): Series => ({ ...rate(quorate, go), unit: 'ms' });
  assert.equal(comparison(rate([1, 3, 20], [4, 4, 40])), '**0.50× (0.25–0.75)**');
  assert.equal(comparison(cost([1, 3, 20], [4, 4, 40])), '0.50× (0.25–0.75)');
  assert.equal(comparison(rate([2, 4], [1, 1])), '3.0× (2.0–4.0)');
  assert.equal(comparison(cost([2, 4], [1, 1])), '**3.0× (2.0–4.0)**');
  assert.equal(comparison(rate([9, 17, 18], [10, 10, 10])), 'varies: 1.70× (0.90–1.80)');
  for (const [middle, outcome] of [
    [84, 'varies'],
    [85, 'about equal'],
    [115, 'about equal'],
    [116, 'varies'],
  ] as const)
    assert.equal(comparison(rate([50, middle, 200], [100, 100, 100])).split(':')[0], outcome);
  assert.equal(comparison(cost([1001], [1000])), 'about equal: 1.00×');
  assert.equal(comparison(cost([0, 0], [0, 0])), 'equal');
  assert.equal(comparison(cost([1], [0])), '**∞×**');
});

test('a figure from fewer than five rounds says so', () => {
  const page = (rounds: number): string =>
    renderPage({ 'cold-start': run(rate(Array(rounds).fill(2), Array(rounds).fill(1))) });
  assert.match(page(4), / † \| 2 \/ 1<br>2\.0× \|\n\n† From only 4 rounds/);
  assert.doesNotMatch(page(5), /†/);
  assert.deepEqual(page(5).match(/^## .*/gm), ['## Throughput and latency', '## Method']);
});

test('rounds of the same code are pooled, and only those of other code replace them', () => {
  const [stored, next] = [run(rate([1, 2], [3, 4])), run(rate([5], [6]))];
  assert.deepEqual(pool(stored, { ...next, commit: 'rebased' })?.series, [rate([1, 2, 5], [3, 4, 6])]);
  assert.deepEqual(pool(stored, { ...next, code: 'b' })?.series, next.series);
  for (const other of [{ machine: 'b' }, { software: 'b' }, { command: 'b' }, { workloads: ['larger puts'] }])
    assert.equal(pool(stored, { ...next, ...other }), undefined);
});

test('the page reports the highest steal time of the pooled rounds', () => {
  let ticks = [500, 0, 100, 9000, 0, 0, 0, 70];
  const steal = measureSteal(() => ticks);
  assert.equal(steal(), 0);
  ticks = [600, 0, 120, 9030, 0, 0, 0, 120];
  const stored = { ...run(rate([1], [1])), stealPercent: [steal()] };
  const pooled = pool(stored, { ...stored, stealPercent: [3] });
  assert.ok(pooled);
  assert.match(renderPage({ 'cold-start': pooled }), /`cold-start` \(2, up to 25 % steal time\)/);
});
