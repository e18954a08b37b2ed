// Decodes a value that Kubernetes stored, as `kubectl get -o yaml` prints it. This module loads the large schema table, so import
// it on demand.
import type { Bytes } from '../bytes.ts';
import { decompress } from './decompress.ts';
import { Budget, DecodeError, MAX_VALUE_BYTES } from './limits.ts';
import { MessageReader } from './protobuf.ts';
import { type KubernetesValue, recognizeKubernetes } from './recognize.ts';
import { schemaOfKind } from './schema.ts';
import { type Mapping, readJson, type Tree, textOf } from './tree.ts';
import { type Token, yamlOf } from './yaml.ts';

export type { Token };

export interface DecodeOptions {
  /** The key's mod revision, which the API server reports as `resourceVersion`. */
  readonly revision?: number | undefined;
  /** Default: `omit`, as in kubectl. */
  readonly managedFields?: 'omit' | 'fold' | 'show';
  readonly hidesSecrets?: boolean;
  /**
   * An earlier value of the key. If it is given, the placeholder of each folded or hidden part says whether that part has
   * changed.
   */
  readonly previous?: Bytes | undefined;
}

export interface Decoded {
  /** YAML without a final line feed. It is one comment if there is a `problem`. */
  readonly text: string;
  readonly tokens: readonly Token[];
  /** Why there is no object: it is encrypted, damaged or beyond a limit. */
  readonly problem?: string;
}

function readObject(found: KubernetesValue | undefined): Mapping {
  if (found === undefined || found.encoding === 'encrypted') return new Map();
  if (found.encoding === 'compressed') {
    const inner = recognizeKubernetes(decompress(found.frame));
    if (inner?.encoding === 'protobuf' || inner?.encoding === 'json') return readObject(inner);
    throw new DecodeError('it contains no object in Protocol Buffers or JSON');
  }
  const { encoding, apiVersion, kind, body } = found;
  if (body.length > MAX_VALUE_BYTES) throw new DecodeError(`it is larger than ${MAX_VALUE_BYTES} bytes`);
  const object =
    encoding === 'json'
      ? readJson(body, new Budget(), 0)
      : new MessageReader(new Budget())
          .message(body, schemaOfKind(apiVersion, kind), 0)
          ?.set('apiVersion', textOf(apiVersion))
          .set('kind', textOf(kind));
  if (kind === '' || !(object instanceof Map)) throw new DecodeError('it is truncated or damaged');
  // Protocol Buffers drop the kind of an embedded object. This is the one place where the API server restores it.
  const claims = mappingAt(object, 'spec').get('volumeClaimTemplates');
  if (apiVersion === 'apps/v1' && Array.isArray(claims))
    for (const claim of claims)
      if (claim instanceof Map) claim.set('apiVersion', 'v1').set('kind', 'PersistentVolumeClaim');
  return object;
}

function mappingAt(parent: Mapping, ...path: readonly string[]): Mapping {
  return path.reduce((mapping: Mapping, name): Mapping => {
    const child = mapping.get(name);
    return child instanceof Map ? child : new Map();
  }, parent);
}

const join = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join('');

/** Replaces the parts that the options fold or hide. */
function conceal(
  object: Mapping,
  { managedFields = 'omit', hidesSecrets, previous = '' }: DecodeOptions,
): void {
  const earlier = readObject(recognizeKubernetes(previous));
  const replace = (
    kind: 'folded' | 'hidden',
    path: string[],
    selects: (name: string | number, value: Tree) => boolean,
  ): void => {
    const [mapping, before] = [mappingAt(object, ...path), mappingAt(earlier, ...path)];
    for (const [name, value] of mapping) {
      if (!selects(name, value)) continue;
      const old = before.get(name);
      const isChanged = old !== undefined && join(yamlOf(old)) !== join(yamlOf(value));
      mapping.set(name, { kind, text: `(${kind}${isChanged ? ', changed' : ''})` });
    }
  };
  if (managedFields === 'omit') mappingAt(object, 'metadata').delete('managedFields');
  if (managedFields === 'fold') replace('folded', ['metadata'], (name) => name === 'managedFields');
  if (!hidesSecrets || object.get('kind') !== 'Secret') return;
  for (const name of ['data', 'stringData']) replace('hidden', [name], () => true);
  // Damaged data appears as an unknown field.
  replace('hidden', [], (name) => typeof name === 'number');
  // `kubectl apply` and similar tools keep a copy of the whole Secret in an annotation.
  replace('hidden', ['metadata', 'annotations'], (_, value) => /"(data|stringData)"/.test(String(value)));
}

function withoutObject(problem: string): Decoded {
  const text = `# ${problem}`;
  return { text, tokens: [{ kind: 'punctuation', text }], problem };
}

/** Undefined for a value that is not from Kubernetes. No value makes it throw. */
export function decodeKubernetes(value: Bytes, options: DecodeOptions = {}): Decoded | undefined {
  const found = recognizeKubernetes(value);
  if (found === undefined) return undefined;
  if (found.encoding === 'encrypted') return withoutObject(found.description);
  try {
    const object = readObject(found);
    if (options.revision) mappingAt(object, 'metadata').set('resourceVersion', String(options.revision));
    conceal(object, options);
    const tokens = yamlOf(object);
    return { text: join(tokens), tokens };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // The fault may be in the earlier version.
    if (options.previous) return decodeKubernetes(value, { ...options, previous: undefined });
    return withoutObject(`This Kubernetes object cannot be decoded: ${error.message}.`);
  }
}
