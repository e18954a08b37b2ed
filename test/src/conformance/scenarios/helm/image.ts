// Runs a pod's command in the image that `.ci/run image` has built: unprivileged, and with a read-only root.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../../harness/process.ts';
import { released } from '../../../harness/tools.ts';
import type { Pod } from './api.ts';

const IMAGE = join(projectRoot, '.cache/image');
export const IMAGE_BIN = join(IMAGE, 'root/usr/local/bin');
/** The folder of the download's Node.js. The host's may need libraries that the image lacks. */
const PORTABLE_NODE = join(projectRoot, '.cache/archive/lib');

/** Arguments: the root, pairs of a directory and its mount point, `--`, and the command. */
const MOUNT_AND_RUN = `set -e; umask 022; root=$1; shift
touch "$root/etc/hosts"; mount -n --bind -o ro "$root" "$root"
for path in /dev /proc /etc/hosts /etc/nsswitch.conf; do mount -n --rbind $path "$root$path"; done
for path in /var/lib /run; do mount -n -t tmpfs -o mode=755 none "$root$path"; done
while [ "$1" != -- ]; do mkdir -p "$root$2"; mount -n --bind "$1" "$root$2"; shift 2; done
shift; mkdir -p "$root/var/lib/quorate"; exec "$@"`;

/**
 * The command line to which a container's variables, as NAME=VALUE, and its command are appended.
 * @param volumes pairs of a directory and its mount point
 */
export function enterImage({ spec }: Pod, volumes: readonly string[]): string[] {
  const config: { Env: string[]; User: string; WorkingDir: string } = JSON.parse(
    readFileSync(join(IMAGE, 'config.json'), 'utf8'),
  );
  const root = join(IMAGE, 'root');
  // /var/run is an absolute link, which would lead out of the root.
  const mounts = volumes.map((path) => path.replace(/^\/var\/run\//, '/run/'));
  // The tag `released` runs the last release in place of the image's commands.
  if (spec.containers[0].image.endsWith(':released')) {
    mounts.push(released(), '/run/released', PORTABLE_NODE, '/run/node');
    config.Env.push('PATH=/run/released/bin:/run/node:/usr/bin');
  }
  const [user, group] = config.User.split(':');
  const { runAsUser = user, runAsGroup = group, fsGroup = runAsGroup } = spec.securityContext;
  return [
    ...['unshare', '--mount', 'sh', '-c', MOUNT_AND_RUN, '-', root, ...mounts, '--'],
    ...['unshare', `--root=${root}`, `--wd=${config.WorkingDir}`],
    ...['setpriv', `--reuid=${runAsUser}`, `--regid=${runAsGroup}`, `--groups=${fsGroup}`],
    ...['--no-new-privs', '--bounding-set=-all', 'env', '-i', ...config.Env],
  ];
}
