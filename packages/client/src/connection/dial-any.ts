/** Finds the first address that accepts a connection, without waiting for those that stay silent. */
import { systemClock, type Timer } from '@quorate/base';
import type { GrpcChannel } from '@quorate/wire';
import { onAbort } from '../common/abort.ts';
import { DIAL_HEAD_START_MS, RECONNECT_MAX_MS } from '../common/limits.ts';
import { type Address, isSameAddress } from './addresses.ts';

/** A ready channel and its address. */
export interface Dialed {
  readonly channel: GrpcChannel;
  readonly address: Address;
}

export interface Search {
  /** The candidates, in the order of preference. */
  readonly addresses: () => Promise<readonly Address[]>;
  readonly open: (address: Address) => GrpcChannel;
  /** Rejects if a channel that is ready must not be used. */
  readonly verify: ((channel: GrpcChannel) => Promise<void>) | undefined;
  readonly onFailure: (address: Address, error: unknown) => void;
  readonly signal: AbortSignal;
}

/**
 * Dials in order, with a head start for each address. Resolves with undefined if all fail or the signal aborts.
 * A silent address stays pending for a whole dial timeout, so meanwhile the others are resolved and dialed again.
 */
export function dialAny(search: Search): Promise<Dialed | undefined> {
  return new Promise((resolve) => {
    let waiting: Address[] = [];
    const dialing = new Map<GrpcChannel, Address>();
    let timer: Timer | undefined;
    let isDone = false;
    let unsubscribe = (): void => {};
    const finish = (dialed?: Dialed): void => {
      isDone = true;
      unsubscribe();
      timer?.cancel();
      for (const slower of dialing.keys()) slower.close({ force: true });
      resolve(dialed);
    };
    const dial = async (address: Address): Promise<void> => {
      let channel: GrpcChannel | undefined;
      try {
        // Throws for a certificate and a key that do not match, for example.
        channel = search.open(address);
        dialing.set(channel, address);
        await channel.ready();
        await search.verify?.(channel);
        dialing.delete(channel);
        if (!isDone) finish({ channel, address });
      } catch (error) {
        if (isDone) return;
        if (channel !== undefined && dialing.delete(channel)) channel.close({ force: true });
        search.onFailure(address, error);
        dialNext();
      }
    };
    const dialNext = (): void => {
      timer?.cancel();
      const address = waiting.shift();
      if (address !== undefined) {
        timer = systemClock.setTimer(DIAL_HEAD_START_MS, dialNext);
        void dial(address);
      } else if (dialing.size === 0) finish();
      else timer = systemClock.setTimer(RECONNECT_MAX_MS, () => void startRound());
    };
    const startRound = async (): Promise<void> => {
      const addresses = await search.addresses();
      if (isDone) return;
      const pending = [...dialing.values()];
      waiting = addresses.filter((address) => !pending.some((other) => isSameAddress(address, other)));
      dialNext();
    };
    unsubscribe = onAbort([search.signal], () => finish());
    void startRound();
  });
}
