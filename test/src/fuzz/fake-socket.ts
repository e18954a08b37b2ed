// A socket without a network. It accepts all writes, or none while it is blocked.
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

export class FakeSocket extends EventEmitter {
  destroyed = false;
  writableEnded = false;
  writableLength = 0;
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 1;
  readonly written: Buffer[] = [];
  paused = false;
  blocked = false;

  /** This object, under the type that connections expect. */
  get socket(): Socket {
    return this as unknown as Socket;
  }

  write(bytes: Buffer | string): boolean {
    const copy = Buffer.from(bytes as string);
    this.written.push(copy);
    if (this.blocked) this.writableLength += copy.length;
    return !this.blocked;
  }

  end(): void {
    this.writableEnded = true;
  }

  destroy(): void {
    this.destroyed = true;
  }

  destroySoon(): void {
    this.destroyed = true;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  isPaused(): boolean {
    return this.paused;
  }

  /** Stops taking bytes, or takes them again. */
  toggleBlocked(): void {
    this.blocked = !this.blocked;
    if (this.blocked) return;
    this.writableLength = 0;
    this.emit('drain');
  }
}
