// Limits of certificate verification and of its logging.

/** Certificates that are read of a chain that OpenSSL has refused, the leaf included. */
export const MAX_CHAIN_LENGTH = 10;

/** Signatures of presented issuers that the search for a path checks. Issuers with one name could form millions of paths. */
export const MAX_ISSUER_CHECKS = 20;

/** Smallest RSA key that Go accepts. */
export const MIN_RSA_BITS = 1024;

/** Rejected handshakes that are logged per window; the rest are counted. */
export const MAX_REJECTIONS_LOGGED = 20;
export const REJECTION_WINDOW_MS = 10_000;

/** A generated certificate is renewed once it expires within this time. */
export const RENEWAL_MARGIN_MS = 30 * 24 * 3_600_000;
/** A listener checks for that at most this often, when a client connects. */
export const RENEWAL_CHECK_INTERVAL_MS = 3_600_000;
