/** Defaults and bounds of etcdutl. */

export const DEFAULT_NAME = 'default';
export const DEFAULT_PEER_URL = 'http://localhost:2380';
export const DEFAULT_TOKEN = 'etcd-cluster';
