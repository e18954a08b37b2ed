// Reads the generated table of Kubernetes message types. A field is written `NUMBER:NAME RULE:SHAPE TYPE`, without the spaces.
import { MESSAGES, PACKAGES } from './table.ts';

export interface FieldSchema {
  /** The name in JSON. Empty if the fields of this message belong to its parent. */
  readonly name: string;
  /** `?` omits a zero value, and `!` shows an absent field as null. */
  readonly rule: '' | '?' | '!';
  /** A single value, a list or a map. */
  readonly shape: '' | '[]' | '{}';
  /** The name of a message type if it contains a dot. The table leaves out the package if it is the same as the parent message's. */
  readonly type: string;
}

export type Schema = ReadonlyMap<number, FieldSchema>;

const parsed = new Map<string, Schema>();

export function schemaOf(message: string): Schema {
  const known = parsed.get(message);
  if (known !== undefined) return known;
  const schema = new Map<number, FieldSchema>();
  const fields = MESSAGES.get(message)!.matchAll(/(\d+):([^:?!]*)([?!]?):(\[\]|\{\}|)(\S+)/g);
  for (const [, number, name, rule, shape, written = ''] of fields) {
    const type = written.startsWith('.') ? message.split('.')[0] + written : written;
    schema.set(Number(number), { name, rule, shape, type } as FieldSchema);
  }
  parsed.set(message, schema);
  return schema;
}

/** For an unknown kind, only the metadata fields have names. */
export function schemaOfKind(apiVersion: string, kind: string): Schema {
  const message = `${PACKAGES.get(apiVersion)}.${kind}`;
  return schemaOf(MESSAGES.has(message) ? message : 'meta/v1.PartialObjectMetadata');
}
