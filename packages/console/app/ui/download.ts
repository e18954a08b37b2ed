// Saves data as a file.
import { REQUEST_TIMEOUT_MS } from '../limits.ts';

/** The file is named `<stem>-<time>.<extension>`. */
export function download(parts: BlobPart[], stem: string, extension: string): void {
  const anchor = document.createElement('a');
  anchor.href = URL.createObjectURL(new Blob(parts));
  anchor.download = `${stem}-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}.${extension}`;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), REQUEST_TIMEOUT_MS);
}
