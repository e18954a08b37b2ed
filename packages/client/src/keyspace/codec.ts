/** Conversions between stored bytes and the values of a keyspace. */
import { type Bytes, toBytes } from '../common/range.ts';

/** One finding of a schema. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type SchemaResult<T> =
  { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

/** The part of the Standard Schema interface that the client uses. Zod, Valibot and ArkType implement it. */
export interface StandardSchema<T, Input = T> {
  readonly '~standard': {
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>;
    readonly types?: { readonly input: Input; readonly output: T } | undefined;
  };
}

/** A value does not fit the format or schema of its keyspace. */
export class ValidationError extends Error {
  override readonly name = 'ValidationError';
  /** Including the namespace. */
  readonly key: string;
  readonly issues: readonly SchemaIssue[];
  /** Only from `watchKey` and `watchPrefix`: the revision of the value. A watch that starts at the next one misses nothing else. */
  declare readonly revision?: number;

  constructor(key: Uint8Array, issues: readonly SchemaIssue[]) {
    const name = Buffer.from(key).toString();
    super(`invalid value for key ${JSON.stringify(name)}: ${issues.map(describeIssue).join('; ')}`);
    this.key = name;
    this.issues = issues;
  }
}

/** Keys that are not UTF-8 can read as the same string, so that one would replace the other in a map. */
export function binaryKeyError(key: Uint8Array): ValidationError {
  return new ValidationError(key, [{ message: 'the key is not valid UTF-8; read it through etcd.kv' }]);
}

function describeIssue({ message, path = [] }: SchemaIssue): string {
  const names = path.map((segment) => String(typeof segment === 'object' ? segment.key : segment));
  return names.length === 0 ? message : `${names.join('.')}: ${message}`;
}

/** Reads values as T and writes them from Input. The key is for error messages. */
export interface Codec<T, Input> {
  encode(value: Input, key: Uint8Array): Promise<Uint8Array>;
  decode(bytes: Uint8Array, key: Uint8Array): Promise<T>;
  /** Decoding rounds the numbers that a double cannot hold. */
  readonly isJson?: boolean;
}

export const bytesCodec: Codec<Uint8Array, Bytes> = {
  encode: async (value) => toBytes(value),
  // A view would keep the whole response in memory.
  decode: async (bytes) => Buffer.from(bytes),
};

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export const textCodec: Codec<string, Bytes> = {
  encode: bytesCodec.encode,
  async decode(bytes, key) {
    try {
      return utf8.decode(bytes);
    } catch {
      // Replacement characters would corrupt the value in a read-modify-write.
      throw new ValidationError(key, [{ message: 'not valid UTF-8; read it through bytes()' }]);
    }
  },
};

export interface JsonOptions<T, Input> {
  /** The inverse of the schema: turns a value that was read into the schema's input. */
  readonly encode: (value: T) => Input | Promise<Input>;
}

/** A codec that writes the type that it reads. */
export function roundTripCodec<T, Input>(
  codec: Codec<T, Input>,
  { encode }: JsonOptions<T, Input>,
): Codec<T, T> {
  if (typeof encode !== 'function') throw new TypeError('encode must be a function');
  return { ...codec, encode: async (value, key) => codec.encode(await encode(value), key) };
}

export function jsonCodec<T, Input>(schema: StandardSchema<T, Input> | undefined): Codec<T, Input> {
  if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function') {
    throw new TypeError('schema must implement Standard Schema, as Zod, Valibot and ArkType schemas do');
  }
  const decode = async (bytes: Uint8Array, key: Uint8Array): Promise<T> => {
    let parsed: unknown;
    try {
      parsed = JSON.parse(utf8.decode(bytes));
    } catch {
      throw new ValidationError(key, [{ message: 'not valid JSON' }]);
    }
    if (schema === undefined) return parsed as T;
    const result = await schema['~standard'].validate(parsed);
    if (result.issues !== undefined) throw new ValidationError(key, result.issues);
    return result.value;
  };
  return {
    isJson: true,
    decode,
    async encode(value, key) {
      const text: string | undefined = JSON.stringify(value);
      if (text === undefined)
        throw new ValidationError(key, [{ message: `${typeof value} has no JSON form` }]);
      const bytes = Buffer.from(text);
      // Validating the serialized form guarantees that what is written can be read back.
      if (schema !== undefined) await decode(bytes, key);
      return bytes;
    },
  };
}
