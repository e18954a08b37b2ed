// The console blocks of a Markdown page: what is typed, and what is printed.

/** A command of a console block and the lines that follow it. */
export interface Example {
  /** The host in a prompt such as `[m1]#` or `[admin]$`. A bare `$` has none. */
  readonly host: string | undefined;
  readonly command: string;
  readonly output: string;
}

const PROMPT = /^(?:\$|\[(\w+)\][#$]) /m;
/** A here-document, a function, or lines that a backslash joins. */
const COMMAND = /^(?:.*<<'?EOF'?.*\n[\s\S]*?\nEOF|.*\{\n[\s\S]*?\n *\}|(?:.*\\\n)*.*)/;

/** All commands of a page, in their order. */
export function consoleExamples(markdown: string): Example[] {
  const found: Example[] = [];
  for (const [, block = ''] of markdown.matchAll(/```console\n([\s\S]*?)```/g)) {
    const parts = block.split(PROMPT);
    for (let at = 1; at < parts.length; at += 2) {
      const text = parts[at + 1] ?? '';
      const [command = ''] = COMMAND.exec(text) ?? [];
      found.push({ host: parts[at], command, output: text.slice(command.length + 1) });
    }
  }
  return found;
}

/** The part of a page under a second-level heading. */
export function sectionOf(markdown: string, heading: string): string {
  return markdown.split(/^## /m).find((section) => section.startsWith(`${heading}\n`)) ?? '';
}

/** Matches what a page shows as a command's output, where `…` stands for any text in a line, and on a line of its own for any lines. */
export function patternOf(output: string): RegExp {
  return new RegExp(
    `^${output
      .trim()
      .replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
      .replace(/^ *…$/gm, '[\\s\\S]*')
      .replaceAll('…', '.*')}$`,
  );
}
