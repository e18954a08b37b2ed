// Asks before a value is saved that parsed before the edit and no longer does.
import { type Bytes, recognizeKubernetes, toText } from '@quorate/admin';
import { syntaxError, syntaxOf } from '../../../src/model/syntax.ts';
import { ask } from '../../ui/dialog.tsx';

async function findBreakage(
  before: Bytes,
  after: Bytes,
): Promise<[format?: string | undefined, error?: string | undefined]> {
  if (recognizeKubernetes(before)?.encoding === 'protobuf') {
    const { decodeKubernetes } = await import('@quorate/admin/kubernetes');
    if (decodeKubernetes(before)?.problem) return [];
    const decoded = decodeKubernetes(after);
    return ['Kubernetes data', decoded ? decoded.problem : 'The value is not a Kubernetes object'];
  }
  const [syntax, text] = [syntaxOf(toText(before) ?? ''), toText(after)];
  return [
    syntax,
    syntax && (text === undefined ? 'The value is not valid UTF-8' : syntaxError(text, syntax)),
  ];
}

/** Calls `save` at once if the edit broke nothing, and otherwise when the user has confirmed it. */
export async function confirmSyntax(before: Bytes, after: Bytes, save: () => Promise<void>): Promise<void> {
  const [format, error] = before === after ? [] : await findBreakage(before, after);
  if (error === undefined) return save();
  ask({
    title: `Save invalid ${format}?`,
    body: (
      <>
        <p>The value was valid {format} before your edit. Programs that read it may now fail.</p>
        <pre class="value">{error}</pre>
      </>
    ),
    verb: 'Save anyway',
    isDestructive: true,
    submit: save,
  });
}
