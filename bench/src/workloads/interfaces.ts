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

async function measure(
  row: string,
  input: Input,
  offered: readonly Measure[],
  server: RunningServer,
  seconds: number,
): Promise<Figure[]> {
  const selected = offered
    .filter((one) => SELECTED.test(`${row}: ${one.name}`) && (one.inputs?.includes(input.id) ?? true))
    .filter((one) => server.contender === 'quorate' || !(one.isQuorateOnly || one.goFailsOn === input.id));
  if (selected.length === 0) return [];
  await using resources = new AsyncDisposableStack();
  const client = resources.use(new EtcdClient({ endpoints: [server.url] }));
  const site = new Site({ server, input, client, contents: await fill(client, input), seconds, resources });
  const figures: Figure[] = [];
  for (const one of selected) figures.push(await figureOf(one, site));
  return figures;
}

function workloadOf(name: string, input: Input, offered: readonly Measure[]): Workload {
  return {
    name,
    what: describeInput(input),
    isOncePerRun: input.id === 'tenfold',
    run: (server, seconds) => measure(name, input, offered, server, seconds),
  };
}

export const interfaces: readonly Workload[] = inputs.map((input) =>
  workloadOf(`input-${input.id}`, input, measures),
);

const MAIN_MEASURES: Partial<Record<Input['id'], RegExp>> = {
  small: /^(node -e 0|etcdctl get KEY)$/,
  '1kb':
    /^etcd(utl (hashkv|snapshot status|.* serves)|ctl (snapshot save|watch .* FIRST|get --prefix PREFIX))$/,
  tiny: /^(etcdctl snapshot save|JSON gateway, .* list .*)$/,
  history: /^etcdutl hashkv$/,
};

/** The part of `interfaces` that the benchmark page shows. */
export const commands: readonly Workload[] = inputs.flatMap((input) => {
  const offered = measures.filter(({ name }) => MAIN_MEASURES[input.id]?.test(name));
  return offered.length === 0 ? [] : [workloadOf(`commands-${input.id}`, input, offered)];
});
