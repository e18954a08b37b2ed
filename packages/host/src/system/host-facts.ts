// Optional facts about the host. Each has a fallback, because a sandbox may deny the system call or hide the file that provides
// it.
import { homedir, networkInterfaces } from 'node:os';

function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

/** Empty without netlink sockets. */
export function hostInterfaces(): ReturnType<typeof networkInterfaces> {
  return orElse(networkInterfaces, {});
}

/** Falls back to `/` for a user with neither HOME nor an entry in the user database, as container runtimes do. */
export function homeDirectory(): string {
  return orElse(homedir, '/');
}

/** 0 without /proc. */
export function residentBytes(): number {
  return orElse(process.memoryUsage.rss, 0);
}
