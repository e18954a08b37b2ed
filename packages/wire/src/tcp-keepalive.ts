// TCP keepalive, as in etcd. It keeps idle watches open through NAT and firewalls, and detects dead clients.
import type { Socket } from 'node:net';
import { TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_PROBES } from './limits.ts';

/** Node.js 20 ignores the interval and the count, and sends ten probes, one second apart. */
export function setTcpKeepalive(socket: Socket): void {
  const setKeepAlive: (enable: boolean, delayMs: number, intervalMs: number, count: number) => unknown =
    socket.setKeepAlive;
  setKeepAlive.call(socket, true, TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_PROBES);
}
