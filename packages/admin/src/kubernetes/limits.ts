// Bounds on decoding. Any client can store any bytes, so a value is not trusted to come from Kubernetes.

/** The largest value that is decoded. etcd accepts 1.5 MiB by default. */
export const MAX_VALUE_BYTES = 16 * 1024 * 1024;
/** The largest object that is decompressed. Kubernetes compresses none of over 1472 KiB. */
export const MAX_DECOMPRESSED_BYTES = 2 * 1024 * 1024;
/** The nesting limit of an object. The schemas of large custom resources nest about half as deep. */
export const MAX_DEPTH = 128;
/** How many levels of an unknown field are decoded, because each level reads the bytes again. Deeper levels are shown as bytes. */
export const MAX_UNKNOWN_DEPTH = 16;
export const MAX_FIELDS = 500_000;
/** The length limit of the YAML output, which indentation can make far longer than the value. */
export const MAX_TEXT_LENGTH = 32 * 1024 * 1024;

/** The message completes "cannot be decoded: ", and contains no stored bytes. */
export class DecodeError extends Error {}

/** Counts the fields of one value. */
export class Budget {
  #fields = 0;

  /** @throws DecodeError */
  spend(fields: number, depth: number): void {
    this.#fields += fields;
    if (this.#fields > MAX_FIELDS) throw new DecodeError(`it has more than ${MAX_FIELDS} fields`);
    if (depth > MAX_DEPTH) throw new DecodeError(`it nests more than ${MAX_DEPTH} levels deep`);
  }
}
