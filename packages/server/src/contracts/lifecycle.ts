// The state of a server process, as the health pages and the metrics read it. See lifecycle/DESIGN.md.

export const LIFECYCLE_STATES = [
  'checking',
  'waiting',
  'founding',
  'joining',
  'serving',
  'resyncing',
  'halted',
  'stopped',
] as const;
export type LifecycleStateName = (typeof LIFECYCLE_STATES)[number];

export interface LifecycleView {
  readonly name: LifecycleStateName;
  /** One line of text. */
  readonly reason: string;
}

/** The line of /readyz that `etcdctl doctor` reads. */
export function lifecycleLine({ name, reason }: LifecycleView): string {
  return `lifecycle: ${name}: ${reason}\n`;
}
