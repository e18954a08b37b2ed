/** The `completion` command of etcdctl and etcdutl. */
import type { Command } from './command.ts';
import { stdout } from './output.ts';

/** @param root returns the tree that the command is part of */
export function completionCommand(program: string, root: () => Command): Command {
  return {
    name: 'completion',
    synopsis: '<shell>',
    summary: 'Print a shell completion script.',
    commands: (['bash', 'zsh'] as const).map((shell) => ({
      name: shell,
      summary: `Print the ${shell} completion script.`,
      description: `Load it with: source <(${program} completion ${shell})`,
      load: async () => {
        const scripts = await import('./completion.ts');
        return () => stdout.write(scripts[`${shell}Completion`](root()));
      },
    })),
  };
}
