/** Completion scripts for shells, made from the tree of commands. */
import { type Command, flagsOf } from './command.ts';

/** A script that completes commands and flags in bash. */
export function bashCompletion(root: Command): string {
  const paths = pathsBelow([root]);
  const known = paths.slice(1).map((path) => `'${nameOf(path)}'`);
  const cases = paths.map((path) => `    '${nameOf(path)}') words='${wordsAfter(path).join(' ')}' ;;`);
  const name = `__${root.name}_complete`;
  return `# bash completion of ${root.name}
${name}() {
  local at= word words=
  for word in "\${COMP_WORDS[@]:1:$((COMP_CWORD - 1))}"; do
    case "$at $word" in
      ${known.join('|')}) at="$at $word" ;;
    esac
  done
  case "$at" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F ${name} ${root.name}
`;
}

/** A completion script for zsh, which runs the bash script through bashcompinit. */
export function zshCompletion(root: Command): string {
  return `#compdef ${root.name}\nautoload -U +X bashcompinit && bashcompinit\n${bashCompletion(root)}`;
}

function pathsBelow(path: readonly Command[]): (readonly Command[])[] {
  return [path, ...(path.at(-1)?.commands ?? []).flatMap((child) => pathsBelow([...path, child]))];
}

/** The command names of a path, without the root, each preceded by a space. */
function nameOf(path: readonly Command[]): string {
  return path
    .slice(1)
    .map(({ name }) => ` ${name}`)
    .join('');
}

function wordsAfter(path: readonly Command[]): string[] {
  const commands = path.at(-1)?.commands ?? [];
  return [...commands.map(({ name }) => name), ...flagsOf(path).map(({ name }) => `--${name}`), '--help'];
}
