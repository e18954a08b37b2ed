/** The `completion` command of etcdctl and etcdutl. */
import type { Command } from './command.ts';
import { badArgs } from './exit.ts';
import { stdout } from './output.ts';

/** @param root returns the tree that the command is part of */
export function completionCommand(program: string, root: () => Command): Command {
  return {
    name: 'completion',
    synopsis: '<shell>',
    summary: 'Print a shell completion script.',
    // An unknown shell is an error. If help were printed instead, the calling shell would execute it as the script.
    load:
      async () =>
      ({ args }) => {
        if (args.length > 0)
          throw badArgs(`cannot complete for ${JSON.stringify(args[0])}; choose bash or zsh`);
        stdout.write(`Usage: ${program} completion bash|zsh\n`);
      },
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
