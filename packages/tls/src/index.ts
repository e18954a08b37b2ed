// Certificate loading and verification for the server, the proxies, the client and etcdctl. See docs/SECURITY.md.
export { type ClientTlsSettings, clientTls } from './client-tls.ts';
export { type ClientTlsOptions, connectTls, createTlsAgent } from './connect.ts';
export { describeTlsError, TlsError, type TlsLogger } from './errors.ts';
export { earliestExpiry, type FileStatus } from './files.ts';
export {
  alternativeNames,
  commonName,
  hasClientOnlyCertificate,
  matchesHost,
  verifiedCommonName,
} from './names.ts';
export { isUsableCipherSuite, type ProtocolSettings, protocolOptions } from './protocol.ts';
export { RejectedHandshake, rejectionLog } from './rejection-log.ts';
export { type ServerTlsOptions, type ServerTlsSettings, serverTls } from './server-tls.ts';
export { systemRoots } from './system-roots.ts';
