/** A password may have been stored as it was typed, or with its file's byte order mark or line break. */
import { typedPassword } from '@quorate/base';

/** Remembers which form worked, because every refused login costs the member a bcrypt hash. */
export class PasswordForms {
  #accepted: string | undefined;

  /** The form to try first, and the other one if there is one. */
  of(password: string): readonly [first: string, second?: string] {
    const typed = typedPassword(password);
    if (typed === password) return [password];
    return this.#accepted === password ? [password, typed] : [typed, password];
  }

  accept(form: string): void {
    this.#accepted = form;
  }
}
