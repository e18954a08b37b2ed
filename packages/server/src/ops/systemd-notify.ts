// Tells systemd that the service is up: units with `Type=notify`, as distributions have them for etcd, are ended when nobody
// does. That takes a datagram to a socket in the file system, which Node.js does not have; systemd's own tool sends it.
import { execFile } from 'node:child_process';
import type { Logger } from '../log/logger.ts';

/** Does nothing where systemd asks for nothing. Nobody waits for it. */
export function notifySystemd(logger: Logger, environment: NodeJS.ProcessEnv): void {
  if (!environment['NOTIFY_SOCKET']) return;
  execFile('systemd-notify', ['--ready'], { env: environment }, (error) => {
    if (error === null) logger.info('successfully notified init daemon');
    else logger.warn('failed to notify systemd for readiness', { error: error.message.trim() });
  });
}
