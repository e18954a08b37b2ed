// Asks before a value is saved that does not parse, although it did before or looks like JSON.
import { type Bytes, recognizeKubernetes } from '@quorate/admin';
import { syntaxProblem } from '../../../src/model/syntax.ts';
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
        <p>Programs that read the value as {format} may fail.</p>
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
  const problem = syntaxProblem(before, after);
  return problem && warningOf(problem.syntax, problem.error);
}

/** Calls `save` at once if the edit broke nothing, and otherwise when the user has confirmed it. */
export async function confirmSyntax(before: Bytes, after: Bytes, save: () => Promise<void>): Promise<void> {
  const warning = before === after ? undefined : await checkEdit(before, after);
  if (warning === undefined) return save();
  ask({ ...warning, verb: 'Save anyway', isDestructive: true, submit: save });
}

/** Asks without closing the open dialog, which holds the user's text. @throws Error if the user declines */
export function confirmNewValue(value: Bytes): void {
  const problem = syntaxProblem('', value);
  if (problem === undefined) return;
  const text = `The value is not valid ${problem.syntax}: ${problem.error}.`;
  if (!confirm(`${text} Save it anyway?`)) throw new Error(`${text} Nothing was saved.`);
}
