/** kubernetes roll and kubernetes shrink, which the Helm chart runs in pods. */
import { isIPv6 } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { interruption } from '../../cli/interruption.ts';
import { stdout } from '../../cli/output.ts';
import { httpGet } from '../../http-get.ts';
import { KubernetesApi, type Pod } from '../../kubernetes/api.ts';
import { nextStep } from '../../kubernetes/rollout.ts';
import { removeOne } from '../../kubernetes/shrink.ts';
import { CommandContext } from '../context.ts';

const POLL_INTERVAL_MS = 2_000;
/** The chart's --listen-metrics-urls. */
const PROBE_PORT = 2381;
const PROBE_TIMEOUT_MS = 5_000;

/** Prints a timestamped line unless it repeats the previous one. */
function changeLog(): (line: string) => void {
  let previous = '';
  return (line) => {
    if (line !== previous) stdout.write(`${new Date().toISOString()} ${line}\n`);
    previous = line;
  };
}

async function respondsAsReady({ status: { podIP = '' } }: Pod): Promise<boolean> {
  if (podIP === '') return false;
  const url = `http://${isIPv6(podIP) ? `[${podIP}]` : podIP}:${PROBE_PORT}`;
  const page = await httpGet(url, '/readyz', { tls: undefined, timeoutMs: PROBE_TIMEOUT_MS }).catch(
    () => undefined,
  );
  return page?.text === 'ok\n';
}

/** @returns what it did or waits for */
async function advance(api: KubernetesApi, name: string): Promise<string> {
  const set = await api.statefulSet(name);
  const step = nextStep(set, await api.pods(set), Date.now());
  if (step.action === 'wait') return step.reason;
  // A pod's status lags: it stays ready for most of a minute after its node has failed.
  if (step.action === 'delete') {
    if (await respondsAsReady(step.pod)) return `waiting for the status of ${step.pod.metadata.name}`;
    await api.delete(step.pod);
    return `deleted ${step.pod.metadata.name}, which is outdated and not ready`;
  }
  for (const pod of step.others) {
    if (!(await respondsAsReady(pod))) return `waiting for ${pod.metadata.name} to pass /readyz`;
  }
  await api.evict(step.pod);
  return `evicted ${step.pod.metadata.name}, which is outdated`;
}

export async function roll({ args }: Invocation): Promise<void> {
  const [name] = args;
  if (name === undefined || args.length > 1) throw badArgs('roll takes the name of a StatefulSet');
  const api = new KubernetesApi();
  const log = changeLog();
  const signal = interruption();
  while (!signal.aborted) {
    log(await advance(api, name).catch((error: Error) => `retrying: ${error.message}`));
    await sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => {});
  }
}

export async function shrink(invocation: Invocation): Promise<void> {
  const [name = '', count = '', ...more] = invocation.args;
  if (!/^[1-9]\d*$/.test(count) || more.length > 0)
    throw badArgs('shrink takes the name of a StatefulSet and a number of replicas, at least 1');
  const replicas = Number(count);
  const context = new CommandContext(invocation);
  const log = changeLog();
  const { spec } = await context.call(new KubernetesApi().statefulSet(name));
  // Other upgrades must not need a quorum: they may be what restores it.
  if (spec.replicas <= replicas) return log(`${name} does not shrink`);

  const deadlineMs = performance.now() + context.flags.durationMs('timeout');
  for (;;) {
    try {
      const removed = await removeOne(context, name, replicas);
      if (removed === undefined) return log(`${name} can be scaled to ${replicas}`);
      log(`removed ${removed}`);
    } catch (error) {
      if (error instanceof ExitError) throw error;
      const { message } = error as Error;
      if (performance.now() >= deadlineMs)
        throw new ExitError(ExitCode.Error, `cannot shrink ${name} safely: ${message}`);
      log(`retrying: ${message}`);
      await sleep(POLL_INTERVAL_MS);
    }
  }
}
