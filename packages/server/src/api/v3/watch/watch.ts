import { countRefusal, TurnBudget } from '@quorate/base';
import { hasRoomToWait, noRoomForWatch } from '../../../contracts/memory.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import type { V3Context } from '../context.ts';
import { EventsPartCache } from './encoded-events.ts';
import { HeldEvents } from './held-events.ts';
import { type CarriedWatches, type WatchService, WatchStream } from './watch-stream.ts';

/** Registers the Watch service. */
export function registerWatch(dispatcher: Dispatcher, context: V3Context<'kv' | 'readBarrier'>): void {
  const streams = new Set<WatchStream>();
  let unsubscribe: (() => void) | undefined;
  const cancelRevoked = (): void => {
    if (context.auth.hasOnlyAdded) return;
    for (const stream of streams) stream.cancelRevoked();
  };
  const service: WatchService = {
    parts: new EventsPartCache(context.options.maxAnswerBytes),
    budget: new TurnBudget(context.options.clock),
    heldEvents: new HeldEvents(),
    opened(stream) {
      if (streams.size === 0) unsubscribe = context.auth.onChange(cancelRevoked);
      streams.add(stream);
      context.options.observer?.watchStreams(1);
    },
    closed(stream) {
      streams.delete(stream);
      context.options.observer?.watchStreams(-1);
      if (streams.size > 0) return;
      unsubscribe?.();
      service.parts.clear();
    },
  };
  dispatcher.duplex(methods.Watch.Watch, (stream, access) => {
    const carried = stream.state as CarriedWatches | undefined;
    stream.state = undefined;
    if (carried !== undefined) access.continueAs(carried.caller);
    if (context.admission.shedding.asksForNewLogin(stream, access.caller.authError)) return;
    if (carried === undefined && !hasRoomToWait(streams.size)) {
      countRefusal('watches');
      return stream.end(noRoomForWatch.code, noRoomForWatch.message);
    }
    const opened = new WatchStream(context, stream, access, service);
    if (carried !== undefined) opened.takeOver(carried);
  });
}
