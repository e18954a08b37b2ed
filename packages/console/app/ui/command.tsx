// An etcdctl command that reaches this cluster when it is pasted.
import { type CommandOptions, etcdctlCommand } from '@quorate/admin';
import type { VNode } from 'preact';
import { currentConnection } from '../api/session.ts';

export function Command({
  words,
  ...options
}: CommandOptions & { readonly words: readonly string[] }): VNode {
  return <code>{etcdctlCommand(currentConnection(), words, options)}</code>;
}
