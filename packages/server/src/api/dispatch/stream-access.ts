// Applies a method's policy to each message of a bidirectional stream. The stream's handler decides how to report a denial.

import { type EtcdError, GrpcCode } from '@quorate/base';
import type { ServerStream } from '@quorate/wire';
import { type MeteredMethod, V3Meter } from './activity/call-meter.ts';
import { anonymousCaller, type Caller } from './caller.ts';
import { holdStream } from './observed-stream.ts';
import { outcomeOf, type Policy } from './policy.ts';

export class StreamAccess<Request> {
  readonly caller: Caller;
  readonly #policy: Policy;
  readonly #metered: MeteredMethod<Request>;
  readonly #stream: ServerStream;
  #wasChecked: boolean;

  constructor(policy: Policy, metered: MeteredMethod<Request>, stream: ServerStream) {
    this.caller = anonymousCaller(stream.peer);
    this.#policy = policy;
    this.#metered = metered;
    this.#stream = stream;
    this.#wasChecked = policy.authEnabled;
  }

  /** Whether the caller has been checked and has no valid credentials. */
  get isUnknown(): boolean {
    return this.#wasChecked && this.caller.identity === undefined;
  }

  /** For a stream that was opened before this member saw auth enabled. */
  identifyIfAnonymous(): Promise<void> | undefined {
    const { identity, authError } = this.caller;
    this.#wasChecked ||= this.#policy.authEnabled;
    return (identity ?? authError) === undefined
      ? this.#policy.identify(this.#stream, this.caller)
      : undefined;
  }

  /**
   * Restores the caller of a stream that continues after a snapshot was installed. Like any open stream, it stays valid after its
   * token expires.
   */
  continueAs({ identity, authError }: Caller): void {
    if (identity !== undefined) Object.assign(this.caller, { identity, authError });
  }

  /** Why the caller may not send this message according to local state, if so. */
  check(request: Request): EtcdError | undefined {
    return this.#policy.authorize(this.#metered.method, this.caller, request);
  }

  /** Reports the final decision on a message to the audit log, the tracer and the activity recorder. */
  record(request: Request, sizeBytes: number, denial: EtcdError | undefined): void {
    this.caller.isAuthorized = denial === undefined;
    const meter = new V3Meter(this.#metered, this.caller, sizeBytes);
    meter.source = { request };
    meter.ended(denial?.code ?? GrpcCode.OK);
    const complete = this.#policy.observe(this.#metered.method, this.#stream, this.caller, meter.source);
    holdStream(this.#stream, complete?.(outcomeOf(denial)));
  }
}
