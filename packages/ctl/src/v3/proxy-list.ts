/** Recognizes the member list of a gRPC proxy. */

/** A proxy lists itself or the registered proxies instead of the members, and those have no IDs. */
export function isProxyList(members: readonly { readonly ID: bigint }[]): boolean {
  return members.every(({ ID }) => ID === 0n);
}
