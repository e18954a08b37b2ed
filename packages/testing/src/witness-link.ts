/** A member's path to the witness's directory. It is a symbolic link, so that it can be cut for that member alone. */
import { join } from 'node:path';
import { hostProcess } from '@quorate/host';

// Take the real functions from the host process, because the test may mock `node:fs` for its application.
const { mkdirSync, symlinkSync, unlinkSync } = hostProcess().getBuiltinModule('node:fs');

export class WitnessLink {
  readonly path: string;
  readonly #target: string;
  #isOpen = false;

  constructor(directory: string, memberName: string) {
    this.path = join(directory, `${memberName}.witness`);
    this.#target = join(directory, 'witness');
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  set isOpen(isOpen: boolean) {
    if (isOpen === this.#isOpen) return;
    mkdirSync(this.#target, { recursive: true });
    // Windows needs no privilege for a junction. Other systems ignore the type.
    if (isOpen) symlinkSync(this.#target, this.path, 'junction');
    else unlinkSync(this.path);
    this.#isOpen = isOpen;
  }
}
