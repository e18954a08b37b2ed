// What a release's client reported about the queue `queue` and the schedule `schedule` that it wrote.
import type { WorkQueue } from '@quorate/client';

export interface DeadLetterRecord {
  readonly id: string;
  readonly value: string;
}

export interface RecipeRecord {
  readonly size: number;
  /** The jobs that are ready or due, as their next delivery shows them. */
  readonly jobs: readonly { readonly id: string; readonly value: string; readonly deliveries: number }[];
  readonly deadLetters: readonly DeadLetterRecord[];
  readonly schedule: { readonly lastTickMs: number; readonly gaps: readonly string[] } | undefined;
}

/** With all their fields, as JSON values. */
export async function deadLettersOf(
  queue: Pick<WorkQueue<string>, 'deadLetters'>,
): Promise<DeadLetterRecord[]> {
  const letters = [];
  for await (const letter of queue.deadLetters.list()) letters.push(JSON.parse(JSON.stringify(letter)));
  return letters;
}
