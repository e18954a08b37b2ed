// Jobs per second through Quorate's work queue and its peers, with the producer and all consumers in one process.
// It needs redis-server and PostgreSQL on the PATH. After `npm run build` and `npm ci --prefix bench/queue`:
//   node bench/queue/main.mjs [--rounds N] [SYSTEM...]
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { systems } from './systems.mjs';

const VALUE = { text: 'x'.repeat(100) };
const PUSHES_IN_FLIGHT = 50;
const WARM_UP = { jobs: 2000, consumers: 1, concurrency: 50 };
/** `backlog` jobs are pushed, and the first `jobs` of them are timed. */
const SHAPES = {
  'one at a time': { jobs: 1000, consumers: 1, concurrency: 1 },
  'one consumer, concurrency 50': { jobs: 10_000, consumers: 1, concurrency: 50 },
  'three consumers, concurrency 16': { jobs: 10_000, consumers: 3, concurrency: 16 },
  'concurrency 50, backlog of 100 000': { jobs: 10_000, backlog: 100_000, consumers: 1, concurrency: 50 },
};

async function perSecond(count, work) {
  const startedMs = performance.now();
  await work();
  return Math.round((count * 1000) / (performance.now() - startedMs));
}

async function measure(system, name, { jobs, backlog = jobs, consumers, concurrency }) {
  const queues = [];
  while (queues.length < consumers) queues.push(await system.open(name));
  const push = async () => {
    for (let count = 0; count < backlog / PUSHES_IN_FLIGHT; count++) await queues[0].push(VALUE);
  };
  const pushed = await perSecond(backlog, () => Promise.all(Array.from({ length: PUSHES_IN_FLIGHT }, push)));
  let left = jobs;
  const consumed = await perSecond(
    jobs,
    () =>
      new Promise((resolve) => {
        for (const queue of queues) queue.consume(() => void (--left === 0 && resolve()), concurrency);
      }),
  );
  await Promise.all(queues.map((queue) => queue.close()));
  return { pushed, consumed };
}

async function runOnce(start) {
  const system = await start();
  try {
    await measure(system, 'warm', WARM_UP);
    const figures = {};
    for (const [index, [title, shape]] of Object.entries(SHAPES).entries()) {
      const { pushed, consumed } = await measure(system, `queue${index}`, shape);
      figures[title] = consumed;
      if (shape.consumers > 1) figures[`pushes, ${PUSHES_IN_FLIGHT} at a time`] = pushed;
    }
    return figures;
  } finally {
    await system.stop();
  }
}

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '3' } },
  allowPositionals: true,
});
if (process.send !== undefined) {
  process.send(await runOnce(systems[positionals[0]]), () => process.exit());
} else {
  const table = {};
  // The systems alternate, each in a new process and with new servers.
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const name of positionals.length > 0 ? positionals : Object.keys(systems)) {
      const child = fork(import.meta.filename, [name]).on('exit', (code) => code === 0 || process.exit(1));
      const [figures] = await once(child, 'message');
      for (const [title, rate] of Object.entries(figures)) {
        table[title] ??= {};
        table[title][name] = [table[title][name] ?? [], rate].flat().join(', ');
      }
    }
  }
  console.table(table);
}
