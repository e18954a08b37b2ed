/** A larger object is not a witness record, and is not read whole. */
export const MAX_WITNESS_OBJECT_BYTES = 4096;
