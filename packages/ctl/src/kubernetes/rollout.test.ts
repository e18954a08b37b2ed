import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod, StatefulSet } from './api.ts';
import { nextStep } from './rollout.ts';

const NOW_MS = 1_000_000;
const SET: StatefulSet = {
  metadata: { name: 'q', generation: 2 },
  spec: {
    replicas: 3,
    minReadySeconds: 10,
    selector: { matchLabels: {} },
    updateStrategy: { type: 'OnDelete' },
  },
  status: { observedGeneration: 2, updateRevision: 'new' },
};

/** A pod is its revision, then any of `down`, `pending`, `crashing`, `just` (a second ago) and `terminating`. Empty: no pod. */
function step(states: readonly string[], set = SET): string {
  const pods = states.flatMap((state, at): Pod[] => {
    if (state === '') return [];
    const since = new Date(NOW_MS - (state.includes('just') ? 1000 : 60_000)).toISOString();
    const ready = {
      type: 'Ready',
      status: state.includes('down') ? 'False' : 'True',
      lastTransitionTime: since,
    };
    const metadata = {
      name: `q-${at}`,
      uid: '',
      labels: { 'controller-revision-hash': state.slice(0, 3) },
      creationTimestamp: since,
      ...(state.includes('terminating') ? { deletionTimestamp: since } : {}),
    };
    const status = { conditions: [ready], containerStatuses: [{ started: !state.includes('crashing') }] };
    return [{ metadata, status: state.includes('pending') ? {} : status }];
  });
  const next = nextStep(set, pods, NOW_MS);
  return next.action === 'wait' ? next.reason : `${next.action} ${next.pod.metadata.name}`;
}

test('ready pods are evicted from the highest ordinal down', () => {
  assert.equal(step(['old', 'old', 'old']), 'evict q-2');
  assert.equal(step(['old', 'old', 'new']), 'evict q-1');
  assert.equal(step(['new', 'new down', 'new']), 'no pod is outdated');
});

test('no ready pod is evicted unless all have been ready for minReadySeconds', () => {
  for (const first of ['', 'new down', 'new pending', 'new just', 'old just down', 'old terminating'])
    assert.match(step([first, 'old', 'old']), /^waiting for q-0/, first);
  assert.equal(step(['old', 'old', 'old', 'old']), 'waiting for q-3 to be deleted');
});

test('an outdated pod that stays unready is replaced first, even without a quorum', () => {
  assert.equal(step(['old down', 'old', 'old']), 'delete q-0');
  assert.equal(step(['old pending', 'old down crashing', 'new down']), 'delete q-0');
});

test('a template that does not start reaches no second pod', () => {
  for (const last of ['', 'old terminating', 'new pending', 'new down crashing'])
    assert.equal(step(['old down', 'old down', last]), 'waiting for q-2 to start', last);
});

test('nothing is replaced on a stale status, or when Kubernetes does the rollout', () => {
  const pods = ['old down', 'old', 'old'];
  assert.match(step(pods, { ...SET, metadata: { name: 'q', generation: 3 } }), /controller/);
  const spec = { ...SET.spec, updateStrategy: { type: 'RollingUpdate' } };
  assert.match(step(pods, { ...SET, spec }), /not OnDelete/);
});
