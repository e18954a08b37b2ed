// What a member's refusals mean to someone who uses the console.

const EXPLANATIONS: readonly (readonly [text: string, explanation: string])[] = [
  ['authentication failed, invalid user ID or password', 'The name or password is wrong.'],
  ['authentication is not enabled', 'Authentication is off.'],
  ['bad leader transferee', 'That member is not a voting member, so it cannot lead.'],
  ['mvcc: required revision has been compacted', 'That revision has been compacted, so its history is gone.'],
  [
    'corrupt cluster',
    'The CORRUPT alarm is raised, so the cluster refuses requests. The Cluster page has the next step.',
  ],
  ['key is not provided', 'The key must not be empty.'],
  ['mvcc: required revision is a future revision', 'The cluster has not reached that revision yet.'],
  ['invalid auth management', 'While authentication is on, the user root and its role root must stay.'],
  ['leader changed', 'The leader changed during the request.'],
  ['requested lease not found', 'The lease has expired or was revoked.'],
  ['no leader', 'The cluster has no leader at the moment.'],
  [
    'mvcc: database space exceeded',
    'The store is full, so the cluster refuses writes. The Cluster page has the next step.',
  ],
  ['not leader', 'Another member has become the leader meanwhile. Check which one, and try again if needed.'],
  ['rpc not supported for learner', 'This member is a learner. Open the console on a voting member.'],
  ['permission is not granted to the role', 'The role no longer has this permission.'],
  ['request is too large', "The request is larger than the members' --max-request-bytes."],
  ['role name already exists', 'A role with this name already exists.'],
  ['role name not found', 'The role no longer exists.'],
  ['role is not granted to the user', 'The user no longer has this role.'],
  [
    'too many operations in txn request',
    "The change has more keys than the members' --max-txn-ops allows at once.",
  ],
  ['too many requests', 'The cluster is overloaded. Try again later.'],
  ['user name already exists', 'A user with this name already exists.'],
  ['user name not found', 'The user no longer exists.'],
];

/** Any other text is kept, as a sentence. */
export function explainRefusal(text: string): string {
  const known = EXPLANATIONS.find(([known]) => text.endsWith(`: ${known}`));
  if (known !== undefined) return known[1];
  const message = text.replace(/^etcdserver: (mvcc: )?/, '');
  return message.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/[^.]$/, '$&.');
}
