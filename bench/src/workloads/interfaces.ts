// Times the interfaces that users call and no other section covers, on each of several inputs.
import { EtcdClient } from '@quorate/client';
import { consoleViews } from '../interfaces/console.ts';
import { readingCommands, writingCommands } from '../interfaces/etcdctl.ts';
import { etcdutlCommands } from '../interfaces/etcdutl.ts';
import { gatewayMeasures } from '../interfaces/gateway.ts';
import { describeInput, fill, type Input, inputs } from '../interfaces/inputs.ts';
import { readingCalls, writingCalls } from '../interfaces/library.ts';
import { proxyMeasures } from '../interfaces/proxies.ts';
import { type Measure, Site } from '../interfaces/site.ts';
import { v2Measures } from '../interfaces/v2.ts';
import type { RunningServer } from '../servers.ts';
import { median } from '../statistics.ts';
import type { Figure, Workload } from '../workload.ts';

const SELECTED = new RegExp(process.env['TEST_ONLY'] ?? '');

/** Those that write come last, because the others expect the input's revisions. */
const measures: readonly Measure[] = [
  ...readingCommands,
  ...gatewayMeasures,
  ...proxyMeasures,
  ...readingCalls,
  ...etcdutlCommands,
  ...consoleViews,
  ...writingCalls,
  ...writingCommands,
  ...v2Measures,
];

async function figureOf({ name, unit = 'ms', runs = 1, run }: Measure, site: Site): Promise<Figure> {
  const values: number[] = [];
  while (values.length < runs) values.push(await run(site));
  return { name, unit, value: median(values) };
}

async function measure(row: string, input: Input, server: RunningServer, seconds: number): Promise<Figure[]> {
  const selected = measures
    .filter((one) => SELECTED.test(`${row}: ${one.name}`) && (one.inputs?.includes(input.id) ?? true))
    .filter(({ isQuorateOnly }) => server.contender === 'quorate' || isQuorateOnly !== true);
  if (selected.length === 0) return [];
  await using resources = new AsyncDisposableStack();
  const client = resources.use(new EtcdClient({ endpoints: [server.url] }));
  const site = new Site({ server, input, client, contents: await fill(client, input), seconds, resources });
  const figures: Figure[] = [];
  for (const one of selected) figures.push(await figureOf(one, site));
  return figures;
}

export const interfaces: readonly Workload[] = inputs.map((input) => {
  const name = `input-${input.id}`;
  return {
    name,
    what: describeInput(input),
    isOncePerRun: input.id === 'tenfold',
    run: (server, seconds) => measure(name, input, server, seconds),
  };
});
