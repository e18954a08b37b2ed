// Reports readiness to systemd, which kills a unit with `Type=notify` that does not. By default it accepts the message
// only from the unit's main process.
import { sendUnixDatagram } from '@quorate/host';
import type { Logger } from '../../logging/logger.ts';

/** Does nothing unless systemd asks for the notification. */
export function notifySystemd(logger: Logger, environment: NodeJS.ProcessEnv): void {
  const socket = environment['NOTIFY_SOCKET'];
  if (!socket || process.platform !== 'linux') return;
  try {
    sendUnixDatagram(socket, 'READY=1');
    logger.info('reported readiness to systemd');
  } catch (error) {
    logger.warn('failed to notify systemd for readiness', { error: (error as Error).message });
  }
}
