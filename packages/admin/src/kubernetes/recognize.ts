// Tells whether Kubernetes stored a value. It needs no schema table, so callers use it to decide whether to load the decoder.
import { type Bytes, preview } from '../bytes.ts';
import { MAX_VALUE_BYTES } from './limits.ts';
import { bytesAt, readFields } from './wire.ts';

const MAGIC = 'k8s\0';
const COMPRESSED_MAGIC = '\0k8s';

export type KubernetesValue =
  | { readonly encoding: 'encrypted'; readonly provider: string; readonly description: string }
  | { readonly encoding: 'compressed'; readonly frame: Bytes }
  | {
      readonly encoding: 'protobuf' | 'json';
      /** `apiVersion` and `kind` are empty if the envelope is damaged. */
      readonly apiVersion: Bytes;
      readonly kind: Bytes;
      readonly body: Bytes;
    };

export function recognizeKubernetes(value: Bytes): KubernetesValue | undefined {
  const [, provider, version, name = ''] = /^k8s:enc:(\w{1,32}):(v\d{1,3}):([^:]{0,256}):/.exec(value) ?? [];
  if (provider !== undefined) {
    const source = `${provider === 'kms' ? 'plugin' : 'key'} "${preview(name)}"`;
    const description = `Encrypted by Kubernetes with the provider ${provider} ${version} and the ${source}.`;
    return { encoding: 'encrypted', provider, description };
  }
  // The algorithm's number follows. A printable character in its place belongs to a name, as in a list with NUL separators.
  if (value.startsWith(COMPRESSED_MAGIC) && value.charCodeAt(COMPRESSED_MAGIC.length) < 0x20)
    return { encoding: 'compressed', frame: value };
  if (!value.startsWith(MAGIC)) return recognizeJson(value);
  const envelope = readFields(value.slice(MAGIC.length));
  const type = readFields(bytesAt(envelope, 1));
  return {
    encoding: 'protobuf',
    apiVersion: bytesAt(type, 1),
    kind: bytesAt(type, 2),
    body: bytesAt(envelope, 2),
  };
}

/** Custom resources and their definitions are stored as JSON. */
function recognizeJson(body: Bytes): KubernetesValue | undefined {
  if (!body.startsWith('{') || body.length > MAX_VALUE_BYTES || !body.includes('"apiVersion"'))
    return undefined;
  try {
    const { apiVersion, kind }: Record<string, unknown> = JSON.parse(body);
    if (typeof apiVersion !== 'string' || typeof kind !== 'string' || kind === '') return undefined;
    return { encoding: 'json', apiVersion, kind, body };
  } catch {
    return undefined;
  }
}

/** Such as `Deployment (apps/v1)`. Undefined for a value that is not from Kubernetes. */
export function kubernetesKind(value: Bytes): string | undefined {
  const found = recognizeKubernetes(value);
  if (found === undefined) return undefined;
  if (found.encoding === 'encrypted') return `Encrypted (${found.provider})`;
  if (found.encoding === 'compressed') return 'Compressed';
  return found.kind === '' ? 'Unknown' : preview(`${found.kind} (${found.apiVersion})`);
}
