// Asks before a value is saved that parsed before the edit and no longer does.
import { type Bytes, recognizeKubernetes, toText } from '@quorate/admin';
import { syntaxError, syntaxOf } from '../../../src/model/syntax.ts';
import { ask, type Form } from '../../ui/dialog.tsx';

type Warning = Pick<Form, 'title' | 'body'>;

const UNCHECKED: Warning = {
  title: 'Save without a check?',
  body: (
    <p>
      The Kubernetes decoder could not be downloaded, so the console cannot tell if the object is still valid.
    </p>
  ),
};

function warningOf(format: string, error: string | undefined): Warning | undefined {
  if (error === undefined) return undefined;
  return {
    title: `Save invalid ${format}?`,
    body: (
      <>
        <p>The value was valid {format} before your edit. Programs that read it may now fail.</p>
        <pre class="value">{error}</pre>
      </>
    ),
  };
}

async function checkEdit(before: Bytes, after: Bytes): Promise<Warning | undefined> {
  const encoding = recognizeKubernetes(before)?.encoding;
  if (encoding === 'protobuf' || encoding === 'compressed') {
    const decoder = await import('@quorate/admin/kubernetes').catch(() => undefined);
    if (decoder === undefined) return UNCHECKED;
    if (decoder.decodeKubernetes(before)?.problem) return undefined;
    const decoded = decoder.decodeKubernetes(after);
    return warningOf('Kubernetes data', decoded ? decoded.problem : 'The value is not a Kubernetes object');
  }
  const [syntax, text] = [syntaxOf(toText(before) ?? ''), toText(after)];
  if (syntax === undefined) return undefined;
  return warningOf(syntax, text === undefined ? 'The value is not valid UTF-8' : syntaxError(text, syntax));
}

/** Calls `save` at once if the edit broke nothing, and otherwise when the user has confirmed it. */
export async function confirmSyntax(before: Bytes, after: Bytes, save: () => Promise<void>): Promise<void> {
  const warning = before === after ? undefined : await checkEdit(before, after);
  if (warning === undefined) return save();
  ask({ ...warning, verb: 'Save anyway', isDestructive: true, submit: save });
}
