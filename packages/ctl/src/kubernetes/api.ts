// The few Kubernetes API calls that a pod makes for the chart, with the credentials of its service account.
import { readFileSync } from 'node:fs';
import { exchange, openRequest } from '@quorate/wire';
import { ExitCode, ExitError } from '../cli/exit.ts';

const ACCOUNT_DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount';
const REQUEST_TIMEOUT_MS = 10_000;

export interface StatefulSet {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: {
    readonly replicas: number;
    readonly minReadySeconds?: number;
    readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
    readonly updateStrategy: { readonly type: string };
  };
  readonly status: { readonly observedGeneration?: number; readonly updateRevision?: string };
}

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly creationTimestamp: string;
    readonly deletionTimestamp?: string;
  };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly { readonly started?: boolean }[];
    readonly conditions?: readonly { type: string; status: string; lastTransitionTime?: string | null }[];
  };
}

/** The position of a pod in its StatefulSet; undefined for any other name. */
export function ordinalOf(pod: string, set: string): number | undefined {
  const [, prefix, ordinal] = /^(.*)-(\d+)$/.exec(pod) ?? [];
  return prefix === set ? Number(ordinal) : undefined;
}

const accountFile = (name: string): string => readFileSync(`${ACCOUNT_DIRECTORY}/${name}`, 'utf8');

class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(`Kubernetes API: ${status} ${message}`);
    this.status = status;
  }
}

/** Every call rejects with the API server's message if it fails. */
export class KubernetesApi {
  readonly #namespace: string;

  /** @throws ExitError outside a pod */
  constructor() {
    try {
      if (!process.env['KUBERNETES_SERVICE_HOST']) throw new Error('KUBERNETES_SERVICE_HOST is not set');
      this.#namespace = accountFile('namespace').trim();
    } catch (error) {
      const reason = (error as Error).message;
      throw new ExitError(ExitCode.Error, `this command runs in a pod with a service account: ${reason}`);
    }
  }

  statefulSet(name: string): Promise<StatefulSet> {
    return this.#call('GET', 'apis/apps/v1', `statefulsets/${encodeURIComponent(name)}`);
  }

  statefulSetIfPresent(name: string): Promise<StatefulSet | undefined> {
    return this.statefulSet(name).catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 404) return undefined;
      throw error;
    });
  }

  async pods({ spec }: StatefulSet): Promise<readonly Pod[]> {
    const selector = Object.entries(spec.selector.matchLabels).map((pair) => pair.join('='));
    const path = `pods?labelSelector=${encodeURIComponent(selector.join())}`;
    return (await this.#call<{ items: Pod[] }>('GET', 'api/v1', path)).items;
  }

  /** Unlike a deletion, this honors the disruption budget, and so cannot coincide with a node drain. */
  evict({ metadata: { name, uid } }: Pod): Promise<unknown> {
    return this.#call('POST', 'api/v1', `pods/${name}/eviction`, {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name },
      deleteOptions: { preconditions: { uid } },
    });
  }

  delete({ metadata: { name, uid } }: Pod): Promise<unknown> {
    return this.#call('DELETE', 'api/v1', `pods/${name}`, { preconditions: { uid } });
  }

  async #call<T>(method: string, group: string, path: string, body?: object): Promise<T> {
    const payload = body === undefined ? '' : JSON.stringify(body);
    const request = openRequest({
      host: process.env['KUBERNETES_SERVICE_HOST'],
      port: process.env['KUBERNETES_SERVICE_PORT'],
      method,
      path: `/${group}/namespaces/${this.#namespace}/${path}`,
      tls: { ca: accountFile('ca.crt') },
      agent: 'global',
      headers: {
        // Read each time, because the kubelet rotates it.
        authorization: `Bearer ${accountFile('token').trim()}`,
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(payload),
      },
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    const { status, headers, body: bytes } = await exchange(request, { body: payload });
    const content = bytes.toString();
    if (status < 300) return JSON.parse(content);
    const message = headers['content-type'] === 'application/json' ? JSON.parse(content).message : content;
    throw new ApiError(status, message);
  }
}
