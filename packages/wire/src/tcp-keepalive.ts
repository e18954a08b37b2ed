// TCP keepalive, as in etcd. It keeps idle watches open through NAT and firewalls, and detects dead clients.
import type { Socket } from 'node:net';
import { TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_PROBES } from './limits.ts';

export function setTcpKeepalive(socket: Socket): void {
  socket.setKeepAlive(true, TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_DELAY_MS, TCP_KEEPALIVE_PROBES);
}
