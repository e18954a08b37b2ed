// Discovery errors, with etcd's messages.

/** A permanent error, which ends discovery. */
export class DiscoveryFailure extends Error {
  override readonly name = 'DiscoveryFailure';
}

/** A transient error: the request to the service can be retried. */
export class RegistryUnavailable extends Error {
  override readonly name = 'RegistryUnavailable';
}

export const reasons = {
  invalidUrl: 'discovery: invalid URL',
  badSizeKey: 'discovery: size key is bad',
  sizeNotFound: 'discovery: size key not found',
  tokenNotFound: 'discovery: token not found',
  duplicateId: 'discovery: found duplicate id',
  duplicateName: 'discovery: found duplicate name',
  fullCluster: 'discovery: cluster is full',
  badEndpoint: 'discovery: bad discovery endpoint',
} as const;
