// Limits on the settings.

/** The largest store that has been tested. A larger quota logs a warning. */
export const MAX_RECOMMENDED_QUOTA_BYTES = 20 * 1024 ** 3;
