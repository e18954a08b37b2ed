// Facts about the host that a service can do without. A sandbox may deny the system call or hide the file behind each.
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

/** The root directory for a user with neither HOME nor an entry in the user database, as container runtimes have it. */
export function homeDirectory(): string {
  return orElse(homedir, '/');
}

/** 0 without /proc. */
export function residentBytes(): number {
  return orElse(process.memoryUsage.rss, 0);
}
