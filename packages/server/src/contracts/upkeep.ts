// How a member reports which of its automatic actions are being delayed, and why.

export type AutomaticAction = 'automatic defragmentation' | 'leadership transfer';

export interface LastingWait {
  readonly action: AutomaticAction;
  /** Why the action is delayed. The text refers to members only as `member HEX_ID`, because metrics need no login. */
  readonly reason: string;
  readonly seconds: number;
}

export interface Waits {
  /** Called whenever an action is considered. The reason is undefined if the action is not due, or is not being delayed. */
  note(action: AutomaticAction, reason: string | undefined): void;
  lasting(): LastingWait[];
}
