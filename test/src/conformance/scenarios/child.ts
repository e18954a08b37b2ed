// The process in which suites.ts runs one scenario.
import assert from 'node:assert/strict';
import { networkInterfaces } from 'node:os';
import { SCENARIO_SUITES } from './suites.ts';

const scenario = Object.values(SCENARIO_SUITES)
  .flat()
  .find(({ title }) => title === process.argv[2]);
// Scenarios add addresses and mounts, which must not reach the host.
const isIsolated = process.ppid === 1 && Object.keys(networkInterfaces()).join() === 'lo';
assert.ok(scenario && isIsolated, 'start scenarios with `npm run conformance`');
// Node.js would begin with a line of source code, and reports show only the first lines.
process.on('uncaughtException', (error) => {
  console.error(error);
  process.exit(1);
});
await scenario.run();
process.exit(0);
