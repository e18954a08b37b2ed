// `@quorate/base/testing`: what the tests of all packages share.
export { FakeClock } from './fake-clock.ts';
export { until } from './until.ts';
