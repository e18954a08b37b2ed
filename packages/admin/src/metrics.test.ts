import assert from 'node:assert/strict';
import { test } from 'node:test';
import { increase, Metrics, quantile } from './metrics.ts';

test('rates and quantiles cover only the interval, and ignore a restart', () => {
  const scrape = (fast: number, all: number): Metrics =>
    new Metrics(
      `# HELP h\nh_bucket{le="1"} ${fast}\nh_bucket{le="3"} ${all}\nh_bucket{le="+Inf"} ${all}\nh_count ${all}\n`,
    );
  const intervals = [
    [scrape(100, 100), scrape(100, 110)],
    [scrape(50, 50), scrape(1, 1)],
  ] as const;
  assert.equal(
    increase(intervals, (metrics) => metrics.sum('h_count')),
    10,
  );
  assert.equal(quantile(intervals, 'h', 0.5), 2);
  assert.equal(quantile(intervals.slice(1), 'h', 0.5), undefined);
});
