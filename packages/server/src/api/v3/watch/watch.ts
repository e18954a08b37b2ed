import { hasRoomToWait, noRoomForWatch } from '../../../contracts/memory.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import type { V3Context } from '../context.ts';
import { EventsPartCache } from './encoded-events.ts';
import { type CarriedWatches, WatchStream } from './watch-stream.ts';

/** Registers the Watch service. */
export function registerWatch(dispatcher: Dispatcher, context: V3Context<'kv' | 'readBarrier'>): void {
  let openStreams = 0;
  const parts = new EventsPartCache(context.options.maxAnswerBytes);
  const closed = (): void => {
    openStreams--;
    context.options.observer?.watchStreams(-1);
    if (openStreams === 0) parts.clear();
  };
  dispatcher.duplex(methods.Watch.Watch, (stream, access) => {
    const carried = stream.state as CarriedWatches | undefined;
    stream.state = undefined;
    if (carried !== undefined) access.continueAs(carried.caller);
    if (context.admission.shedding.asksForNewLogin(stream, access.caller.authError)) return;
    if (carried === undefined && !hasRoomToWait(openStreams))
      return stream.end(noRoomForWatch.code, noRoomForWatch.message);
    context.options.observer?.watchStreams(1);
    openStreams++;
    const opened = new WatchStream(context, stream, access, parts, closed);
    if (carried !== undefined) opened.takeOver(carried);
  });
}
