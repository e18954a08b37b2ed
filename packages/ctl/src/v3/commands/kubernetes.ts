/** The kubernetes commands, which the Helm chart runs in pods. */
import { once } from 'node:events';
import { appendFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { interruption } from '../../cli/interruption.ts';
import { stdout } from '../../cli/output.ts';
import { KubernetesApi, type Pod } from '../../kubernetes/api.ts';
import {
  isLiveAt,
  isReadyAt,
  listVoters,
  observeVoter,
  peerHostOf,
  STOPPING_PORT,
  witnessStateAt,
} from '../../kubernetes/observe.ts';
import { endHungMember, hasLostName } from '../../kubernetes/own-member.ts';
import { decideStop, type StopDecision } from '../../kubernetes/pre-stop.ts';
import { nextStep } from '../../kubernetes/rollout.ts';
import { removeOne } from '../../kubernetes/shrink.ts';
import { CommandContext } from '../context.ts';

const POLL_INTERVAL_MS = 2_000;
/**
 * Long enough for several elections. A member that has been unavailable for this long is not sustaining the quorum, and may stop.
 */
const UNAVAILABLE_LIMIT_MS = 15_000;

/** Prints a timestamped line unless it repeats the previous one. */
function changeLog(print: (text: string) => void = (text) => stdout.write(text)): (line: string) => void {
  let previous = '';
  return (line) => {
    if (line !== previous) print(`${new Date().toISOString()} ${line}\n`);
    previous = line;
  };
}

async function respondsAsReady({ status: { podIP = '' } }: Pod): Promise<boolean> {
  return podIP !== '' && isReadyAt(podIP);
}

/** Performs one step of the rollout. @returns a description of the action taken, or of the reason for waiting */
async function advance(api: KubernetesApi, name: string): Promise<string> {
  const set = await api.statefulSet(name);
  const step = nextStep(set, await api.pods(set), Date.now());
  if (step.action === 'wait') return step.reason;
  // Probe the pods directly, because a pod's status stays ready for most of a minute after its node has failed.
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
  const set = await context.call(new KubernetesApi().statefulSetIfPresent(name));
  // Do nothing if the StatefulSet does not exist, because Argo CD also runs the hook before the first installation. Do nothing
  // either unless it shrinks: other upgrades must not need a quorum, because they may be what restores it.
  if (set === undefined) return log(`${name} does not exist`);
  if (set.spec.replicas <= replicas) return log(`${name} does not shrink`);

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

export async function preStop(invocation: Invocation): Promise<void> {
  const [peerUrl, ...more] = invocation.args;
  if (!peerUrl || more.length > 0) throw badArgs("pre-stop takes the URL of this pod's peer port");
  // The name comes from the environment, because Kubernetes expands no variables in the command of a hook.
  const name = process.env['POD'];
  if (!name) throw badArgs("pre-stop runs in a member's pod, with the member's name in the variable POD");
  const context = new CommandContext(invocation);
  const tls = context.tls();
  const logFile = context.flags.string('log-file');
  let logged: Promise<unknown> = Promise.resolve();
  const log = changeLog((text) => {
    stdout.write(text);
    // A failure to write the log must not stop the hook from protecting the quorum.
    if (logFile) logged = logged.then(() => appendFile(logFile, text)).catch(() => {});
  });

  const announcement = createServer((_, response) => response.end('ok\n')).listen(STOPPING_PORT);
  await once(announcement, 'listening').catch((error: Error) => log(`pre-stop: ${error.message}`));

  let ownHost: string | undefined;
  let decision: StopDecision | undefined;
  const observe = async (): Promise<StopDecision> => {
    const voters = await listVoters(peerUrl, tls);
    const self = voters.find((member) => member.name === name);
    if (self === undefined) return { mayStop: true, reason: `${name} does not vote` };
    ownHost = peerHostOf(self);
    const others = voters.filter((member) => member !== self);
    const observed = await Promise.all(others.map((member) => observeVoter(member, tls)));
    const witnessState =
      others.length === 1 ? await witnessStateAt('127.0.0.1').catch(() => undefined) : undefined;
    decision = decideStop(name, observed, witnessState, decision);
    return decision;
  };
  /**
   * Whether this member is ready and still has its DNS name. Uninstalling the chart deletes the Service first, after which the
   * members keep their connections but cannot be probed.
   */
  const isAvailable = async (): Promise<boolean> =>
    (await isReadyAt('127.0.0.1')) && !(ownHost !== undefined && (await hasLostName(ownHost)));

  let [couldStop, availableAtMs] = [false, performance.now()];
  for (; ; await sleep(POLL_INTERVAL_MS)) {
    const { mayStop, reason } = await observe().catch(({ message }: Error) => ({
      mayStop: false,
      reason: message,
    }));
    // Require two consecutive decisions, so that pods that are deleted at the same moment see each other's announcement.
    if (mayStop && couldStop) {
      log(`pre-stop: stopping, because ${reason}`);
      break;
    }
    couldStop = mayStop;
    if (mayStop || (await isAvailable())) availableAtMs = performance.now();
    if (performance.now() - availableAtMs >= UNAVAILABLE_LIMIT_MS) {
      log(`pre-stop: stopping, because ${name} is not ready or has lost its DNS name`);
      break;
    }
    if (!mayStop) log(`pre-stop: waiting: ${reason}`);
  }
  if (!(await isLiveAt('127.0.0.1'))) await endHungMember(name, (line) => log(`pre-stop: ${line}`));
  announcement.close().closeAllConnections();
  await logged;
}
