// A plot as the pages refer to it.

export interface Picture {
  /** Also names the file, which is a shipped path. */
  readonly title: string;
  draw(): string;
}

/** Relative to docs/reference. */
export function pathOf({ title }: Picture): string {
  return `plots/${title.toLowerCase().replaceAll(' ', '-')}.svg`;
}

export function image(picture: Picture, folder = ''): string {
  return `![Plot: ${picture.title}](${folder}${pathOf(picture)})`;
}
