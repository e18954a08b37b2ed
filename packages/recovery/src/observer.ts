/** How an operation tells its caller what it is doing. */

export type LogFields = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export interface ProgressMeter {
  /** @param total 0 if it is unknown */
  update(done: number, total?: number): void;
  /** Called when the step ends, also if it fails. */
  clear(): void;
}

export interface Observer {
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  /** A finding that the operator should see before the operation ends, because it may still fail or take long. */
  report(sentence: string): void;
  progress(step: string, unit: 'bytes' | 'entries' | 'records'): ProgressMeter;
  /** Registers a cleanup to run if the caller abandons the operation. @returns a function that unregisters it */
  onInterrupt(cleanUp: () => void): () => void;
}
