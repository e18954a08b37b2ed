// No request succeeds after the revocation of its permission was acknowledged, and a write that was in flight meanwhile is
// ordered before the revocation.
import type { Report } from '../violation.ts';

export class RevocationChecker {
  readonly #subject: string;
  readonly #report: Report;
  /** The key-value revision at which the revocation was applied. */
  #revokedRevision = Number.POSITIVE_INFINITY;
  #lastWriteRevision = 0;

  constructor(subject: string, report: Report) {
    this.#subject = subject;
    this.#report = report;
  }

  get isRevoked(): boolean {
    return Number.isFinite(this.#revokedRevision);
  }

  revoked(revision: number): void {
    this.#revokedRevision = revision;
    this.#checkOrder();
  }

  /** `writeRevision` is 0 for a read. */
  succeeded(request: { readonly sentAfterRevocation: boolean; readonly writeRevision: number }): void {
    if (request.sentAfterRevocation) {
      this.#report(
        'revocation',
        `${this.#subject}: a request succeeded after the revocation was acknowledged`,
      );
    }
    this.#lastWriteRevision = Math.max(this.#lastWriteRevision, request.writeRevision);
    this.#checkOrder();
  }

  #checkOrder(): void {
    if (this.#lastWriteRevision <= this.#revokedRevision) return;
    this.#report(
      'revocation',
      `${this.#subject}: wrote revision ${this.#lastWriteRevision} after the revocation at ${this.#revokedRevision}`,
    );
  }
}
