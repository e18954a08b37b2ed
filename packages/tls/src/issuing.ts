// The entry point for issuing certificates. It writes files durably, so it imports the host's addons, which the client must not reach.
export { Authority, type Identity, MEMBER_COMMON_NAME } from './authority.ts';
export { selfSignedFiles } from './self-signed.ts';
