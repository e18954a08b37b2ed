// A key or prefix with a link to each folder above it.

import { type Bytes, escapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { parentOf } from '../../../src/model/listing.ts';
import { type Api, link, separatorOf } from '../../state.ts';

const MAX_LINKS = 16;

export function Breadcrumbs({ api, path }: { readonly api: Api; readonly path: Bytes }): VNode {
  const folders: Bytes[] = [];
  const separator = separatorOf(api);
  for (
    let at = parentOf(path, separator);
    at !== '' && folders.length < MAX_LINKS;
    at = parentOf(at, separator)
  )
    folders.unshift(at);
  return (
    <span class="breadcrumbs">
      {folders.map((prefix, index) => (
        <a key={prefix} href={link('keys', api, { prefix })}>
          {escapeBytes(prefix.slice(folders[index - 1]?.length))}
        </a>
      ))}
      {escapeBytes(path.slice(folders.at(-1)?.length))}
    </span>
  );
}

export function parentLink({ api }: { readonly api: Api }, path: Bytes): string {
  return link('keys', api, { prefix: parentOf(path, separatorOf(api)) });
}
