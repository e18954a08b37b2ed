// The process that fuzzes one target. It is separate so that its CPU time is the target's alone.
import type { FuzzOrder } from './protocol.ts';
import { fuzz } from './watch.ts';

process.once('message', async (order: Omit<FuzzOrder, 'shared'>) => {
  const outcome = await fuzz(order);
  process.send?.(outcome, undefined, undefined, () => process.disconnect?.());
});
// The parent no longer waits for the result.
process.once('disconnect', () => process.exit());
