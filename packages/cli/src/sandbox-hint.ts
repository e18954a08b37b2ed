// Names the hardening setting that can cause a failure, because the system's error does not.

/** The first match applies. */
const HINTS: readonly (readonly [failure: RegExp, hint: string])[] = [
  [/EAFNOSUPPORT/, 'RestrictAddressFamilies= must allow AF_INET, AF_INET6 and AF_UNIX'],
  [
    /EROFS|read-only file system/i,
    'ProtectSystem= and ReadOnlyPaths= require this path in ReadWritePaths=; a mount point without its volume needs that volume instead',
  ],
  [/listen EACCES.*:\d{1,4}\b/, 'a port below 1024 needs AmbientCapabilities=CAP_NET_BIND_SERVICE'],
  [/listen EPERM/, 'SocketBindDeny= and SystemCallFilter= must allow this socket'],
  [/EADDRNOTAVAIL/, "PrivateNetwork= hides the host's addresses"],
  [/EACCES/, 'check User=, ProtectHome= and InaccessiblePaths='],
  [/EMFILE/, 'raise LimitNOFILE='],
  [/ERR_WORKER_INIT_FAILED|EAGAIN/, 'raise TasksMax= and LimitNPROC='],
  [/EPERM|ENOSYS|memfd_create/, 'SystemCallFilter= must allow @system-service'],
];

export function sandboxHint(failure: string): string | undefined {
  const hint = HINTS.find(([pattern]) => pattern.test(failure))?.[1];
  return hint && process.platform === 'linux' ? `in a systemd unit, ${hint}` : undefined;
}
