// Chooses the next pod of a rollout under the update strategy OnDelete. Unlike Kubernetes' own RollingUpdate, it deletes no
// ready pod while another member is down.
import { ordinalOf, type Pod, type StatefulSet } from './api.ts';

export type RolloutStep =
  | { readonly action: 'wait'; readonly reason: string }
  /** The pod is outdated and not ready, and the new template may repair it. */
  | { readonly action: 'delete'; readonly pod: Pod }
  | { readonly action: 'evict'; readonly pod: Pod; readonly others: readonly Pod[] };

const wait = (reason: string): RolloutStep => ({ action: 'wait', reason });

export function nextStep(set: StatefulSet, listed: readonly Pod[], nowMs: number): RolloutStep {
  const { metadata, spec, status } = set;
  if (spec.updateStrategy.type !== 'OnDelete') return wait('the update strategy is not OnDelete');
  if (status.observedGeneration !== metadata.generation)
    return wait('waiting for the StatefulSet controller');
  const ordinal = (pod: Pod): number => ordinalOf(pod.metadata.name, metadata.name) ?? -1;
  const pods = listed.filter((pod) => ordinal(pod) >= 0).toSorted((a, b) => ordinal(b) - ordinal(a));
  const outdated = pods.filter(
    (pod) => pod.metadata.labels['controller-revision-hash'] !== status.updateRevision,
  );
  const [next] = outdated;
  if (next === undefined) return wait('no pod is outdated');

  const members: Pod[] = [];
  for (let at = 0; at < spec.replicas; at++) {
    const pod = pods.find((one) => ordinal(one) === at);
    // Replace no further pod until the updated ones have started, in case the new template is broken. This includes unready pods,
    // which may yet recover.
    const hasStarted =
      pod && (outdated.includes(pod) || pod.status.containerStatuses?.every(({ started }) => started));
    if (!hasStarted || pod.metadata.deletionTimestamp)
      return wait(`waiting for ${metadata.name}-${at} to start`);
    members.push(pod);
  }

  /** Whether the pod is ready. Undefined until it has been ready, or not ready, for minReadySeconds. */
  const settledReadiness = (pod: Pod): boolean | undefined => {
    const condition = pod.status.conditions?.find(({ type }) => type === 'Ready');
    const ageMs = nowMs - Date.parse(condition?.lastTransitionTime ?? pod.metadata.creationTimestamp);
    return ageMs >= 1000 * (spec.minReadySeconds ?? 0) ? condition?.status === 'True' : undefined;
  };
  const broken = members.find((pod) => outdated.includes(pod) && settledReadiness(pod) === false);
  if (broken !== undefined) return { action: 'delete', pod: broken };
  const unready = members.find((pod) => !settledReadiness(pod));
  if (unready !== undefined) return wait(`waiting for ${unready.metadata.name} to be ready`);
  const surplus = pods.find((pod) => !members.includes(pod));
  if (surplus !== undefined) return wait(`waiting for ${surplus.metadata.name} to be deleted`);
  return { action: 'evict', pod: next, others: members.filter((pod) => pod !== next) };
}
