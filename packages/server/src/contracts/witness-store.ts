// The storage behind a witness: small objects that change only by compare-and-swap.

export interface StoredObject {
  readonly bytes: Uint8Array;
  /** Opaque, and meaningful only to a store at the same URL. */
  readonly version: string;
}

/**
 * Names match `[a-z0-9.-]+`. The caller never writes the same bytes twice, because S3 derives the version from the bytes.
 * It has its own timeout and may abandon a call. An abandoned or rejected write may still be applied at any later time.
 * While a call is in flight, abandoned or not, a store may reject other calls at once.
 */
export interface WitnessStore {
  /**
   * Resolves undefined only if the object certainly does not exist, and rejects on any doubt. An object of more than 4 KiB
   * is not read whole, and comes back with no bytes, which the caller treats as damage.
   */
  read(name: string): Promise<StoredObject | undefined>;
  /**
   * Replaces the object only if it has `version`. Without a version, creates it only if it does not exist. Resolves with
   * the new version only if this very write was applied, durably, and with undefined if the condition failed. Rejects if
   * the outcome is unknown. The write is sent once and never retried. A proxy or an NFS client may resend it, though, and
   * the copy then fails its condition. So after undefined, as after a rejection, only a read shows what is stored.
   */
  write(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined>;
  /** Lets the process exit. Later calls reject. */
  close(): void;
}
