import { FatalError } from '@quorate/base';

/** An operation cannot go on. The message tells the operator why, and what to do. */
export class RecoveryError extends FatalError {}
