// Where Quorate's status differs from Go etcd's on purpose. The sweep fails if an entry is no longer needed.

export interface Exception {
  /** Matches `Service/Method variant as caller via route`. */
  readonly request: RegExp;
  /** Matches the names of Quorate's status and of Go etcd's, with a space between them. */
  readonly statuses?: RegExp;
  /** The request is not sent to Go etcd, which it would crash, hang or bring into another state. */
  readonly spareGo?: true;
  readonly reason: string;
}

export const V3_EXCEPTIONS: readonly Exception[] = [
  { request: /^Activity\//, spareGo: true, reason: 'Go etcd has no such service.' },
  {
    request: /^Auth\/(User|Role)Add name=large as root/,
    spareGo: true,
    reason: 'Go etcd crashes on a name that exceeds the key size of bbolt.',
  },
  {
    request: /^Maintenance\/Alarm action=(-1|2147483647) as root/,
    spareGo: true,
    reason: 'Go etcd crashes on an unknown action.',
  },
  {
    request: /=huge as restricted/,
    statuses: /^PermissionDenied InvalidArgument$/,
    reason:
      'A request that is both forbidden and too large: Go etcd checks the size before it authorizes in apply.',
  },
  {
    request:
      /\/(UserAdd|RoleAdd|UserChangePassword|RoleGrantPermission|MemberUpdate|Alarm|Downgrade) .* as restricted/,
    statuses: /^InvalidArgument PermissionDenied$/,
    reason: 'A request that is both forbidden and invalid: Quorate validates first.',
  },
  {
    request: /^Lease\/LeaseGrant TTL=\d+ as anonymous/,
    statuses: /^OutOfRange InvalidArgument$/,
    reason: 'The same for a TTL that is too long.',
  },
  {
    request: /^Auth\/(UserAdd|UserChangePassword) password=(large|huge)/,
    statuses: /^(InvalidArgument|PermissionDenied) Unknown$/,
    reason: "Go etcd hashes a password before it authorizes, and passes bcrypt's error on without a code.",
  },
  {
    request: /^Auth\/(UserGet|RoleGet) \w+=huge as root/,
    statuses: /^FailedPrecondition InvalidArgument$/,
    reason: 'Go etcd sends these reads through the log, which limits their size.',
  },
  {
    request:
      /^Auth\/UserGet name=(absent|empty) as anonymous|^KV\/Txn (success=absent|success.request_txn=empty) as anonymous/,
    statuses: /^InvalidArgument (FailedPrecondition|OK)$/,
    reason: 'Go etcd serves an anonymous request that names no user or key.',
  },
  {
    request: /^Auth\/UserChangePassword password=(absent|empty) as root/,
    statuses: /^InvalidArgument OK$/,
    reason: 'An empty password locks the user out, or in etcd 3.4 lets anybody in.',
  },
  {
    request: /^Auth\/RoleGrantPermission perm.permType=(-1|2147483647) as root/,
    statuses: /^InvalidArgument OK$/,
    reason: 'Go etcd stores a permission of an unknown type, which grants nothing.',
  },
  {
    request: /^Cluster\/MemberList .* as anonymous via proxy/,
    statuses: /^OK InvalidArgument$/,
    reason: "The proxy lists itself without asking a member, as Go's proxy does.",
  },
  {
    request: /^Cluster\/MemberUpdate peerURLs=\w+ as root/,
    statuses: /^InvalidArgument NotFound$/,
    reason: 'Invalid URLs for an unknown member: Quorate checks the URLs first.',
  },
  {
    request: /^Maintenance\/Downgrade action=(2|-1|2147483647) as root/,
    statuses: /^(FailedPrecondition OK|InvalidArgument Unknown)$/,
    reason: 'Go etcd only logs that there is no downgrade to cancel, and gives an unknown action no code.',
  },
  {
    request: /^(Lock|Election)\/.* as (anonymous|restricted)/,
    statuses: /^(InvalidArgument|PermissionDenied) Unknown$/,
    reason: 'Go etcd serves these through a client of its own, which loses the code of a denial.',
  },
  {
    request: /^Election\/Observe .* as (anonymous|restricted)/,
    statuses: /^(InvalidArgument|PermissionDenied) OK$/,
    reason: 'Go etcd ends a denied observer without an error.',
  },
  {
    request: /^(Lock\/Lock|Election\/Campaign) name=large as root/,
    statuses: /^OK Unknown$/,
    reason: "Go etcd's txn repeats the name more often, and so exceeds the size limit sooner.",
  },
];

export const V2_EXCEPTIONS: readonly Exception[] = [
  {
    request: /^GET \/v2\/stats\/leader name=none .* via follower/,
    statuses: /^403 200$/,
    reason: 'Go etcd runs as one member here. Its followers refuse this too.',
  },
  {
    request: /^PUT \/v2\/auth\/users password=huge/,
    spareGo: true,
    reason: 'Go etcd 3.4 silently ignores all but the first 72 bytes.',
  },
  {
    request: /^PUT \/v2\/auth\/roles (permissions|grant)\.kv\.\w+=(nulls|texts)/,
    spareGo: true,
    reason: 'Go etcd stores the empty pattern, and panics on every request that is matched against it.',
  },
];
