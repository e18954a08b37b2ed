// Quorate's own version, and the API level that it offers in etcd's version scheme.

/** The version of the package. */
export const QUORATE_VERSION = '0.11.0';

/** The etcd release whose API is offered, as in `/version` and `etcdctl version`. */
export const API_LEVEL = '3.7.0';

/** Major and minor of API_LEVEL, as `etcdctl version` prints them. */
export const API_VERSION = '3.7';

/** The oldest cluster version that a member at this API level can join. */
export const MIN_CLUSTER_VERSION = '3.0.0';
