// How a member hashes passwords and issues v3 tokens.

/** The options of `--auth-token jwt,…`. */
export interface JwtSettings {
  /** A JWS algorithm name, such as `RS256`. */
  readonly signMethod: string;
  readonly publicKeyFile: string | undefined;
  /** For the HS methods, the shared secret. */
  readonly privateKeyFile: string | undefined;
  readonly ttlMs: number;
}

/** Omitted fields have etcd's defaults. */
export interface AuthSettings {
  readonly bcryptCost?: number;
  /** How long an unused simple token stays valid. */
  readonly simpleTokenTtlMs?: number;
  /** Issue JWTs instead of simple tokens. */
  readonly jwt?: JwtSettings;
}
