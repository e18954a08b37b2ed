// The Kubernetes objects of the test namespace, through `kubectl proxy`.
import assert from 'node:assert/strict';
import { API_URL } from '../control-plane.ts';

export const NAMESPACE = 'store';

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: number };
  readonly periodSeconds: number;
  readonly timeoutSeconds: number;
  readonly failureThreshold: number;
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly env?: readonly {
    name: string;
    value?: string;
    valueFrom?: {
      fieldRef?: { fieldPath: string };
      secretKeyRef?: { name: string; key: string; optional?: boolean };
    };
  }[];
  readonly volumeMounts?: readonly { name: string; mountPath: string }[];
  readonly lifecycle?: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

export interface Volume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: {
    readonly secretName: string;
    readonly optional?: boolean;
    readonly items?: readonly { key: string; path: string }[];
  };
}

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
  };
  readonly spec: {
    readonly containers: readonly [Container];
    readonly volumes?: readonly Volume[];
    readonly nodeName?: string;
    readonly hostname?: string;
    readonly subdomain?: string;
    readonly securityContext: {
      readonly runAsUser?: number;
      readonly runAsGroup?: number;
      readonly fsGroup?: number;
    };
    readonly restartPolicy: string;
    readonly serviceAccountName: string;
  };
  readonly status: { readonly conditions?: readonly { type: string; status: string }[] };
}

/** Whether the Services select the pod. A copy made by `kubectl debug` has a member's host name, but not its labels. */
export const isMember = ({ metadata, spec }: Pod): boolean =>
  spec.subdomain === `${metadata.labels?.['app.kubernetes.io/name']}-peers`;

/** Deleting an object that is already gone succeeds. */
export async function api<T>(method: string, path: string, body?: object): Promise<T> {
  const group = path.startsWith('statefulsets') ? 'apis/apps/v1' : 'api/v1';
  const response = await fetch(`${API_URL}/${group}/namespaces/${NAMESPACE}/${path}`, {
    method,
    headers: { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' },
    body: body === undefined ? null : JSON.stringify(body),
  });
  const text = await response.text();
  assert.ok(response.ok || (method === 'DELETE' && response.status === 404), `${method} ${path}: ${text}`);
  return JSON.parse(text);
}

export async function listNames(kind: 'services' | 'secrets' | 'statefulsets'): Promise<string[]> {
  const { items } = await api<{ items: { metadata: { name: string } }[] }>('GET', kind);
  return items.map(({ metadata }) => metadata.name).sort();
}

export async function listPods(): Promise<readonly Pod[]> {
  return (await api<{ items: Pod[] }>('GET', 'pods')).items;
}
