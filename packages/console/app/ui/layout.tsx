// The building blocks of every view.

import { type Bytes, escapeBytes } from '@quorate/admin';
import type { ComponentChildren, VNode } from 'preact';
import { type Api, link } from '../state.ts';
import { Icon, type IconName } from './icon.tsx';

export type Tone = 'good' | 'warn' | 'bad' | 'info';

export interface Parent {
  readonly children?: ComponentChildren;
}

interface Titled extends Parent {
  readonly title: ComponentChildren;
  readonly actions?: ComponentChildren;
}

export function Page({ title, summary, actions, children }: Titled & { readonly summary: string }): VNode {
  return (
    <>
      <header class="page-header">
        <div>
          <h1>{title}</h1>
          <p class="muted">{summary}</p>
        </div>
        <div class="row">{actions}</div>
      </header>
      {children}
    </>
  );
}

export function Card({ title, actions, children }: Titled): VNode {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        <div class="row">{actions}</div>
      </header>
      {children}
    </section>
  );
}

export function Notice({ tone, title, actions, children }: Titled & { readonly tone: Tone }): VNode {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : 'status'}>
      <Icon name={tone} />
      <div class="grow">
        <strong>{title}</strong>
        <p>{children}</p>
      </div>
      {actions}
    </div>
  );
}

export function Empty({ icon, title, actions, children }: Titled & { readonly icon: IconName }): VNode {
  return (
    <div class="empty">
      <Icon name={icon} />
      <strong>{title}</strong>
      <p class="muted">{children}</p>
      {actions}
    </div>
  );
}

export function Badge({ tone, children }: Parent & { readonly tone?: Tone | undefined }): VNode {
  return <span class={`badge ${tone ?? ''}`}>{children}</span>;
}

/** Illustrates a number that is printed next to it. */
export function Bar({ share, tone = 'info' }: { readonly share: number; readonly tone?: Tone }): VNode {
  return (
    <div class={`bar ${tone}`}>
      <div style={{ width: `${Math.min(100, 100 * share)}%` }} />
    </div>
  );
}

export function Table({ columns, children }: Parent & { readonly columns: readonly string[] }): VNode {
  // On a phone the style sheet puts each column's name above its cells.
  const labels = columns.map((column, index) => [
    `--column-${index + 1}`,
    column ? JSON.stringify(column) : 'none',
  ]);
  return (
    <div class="scroll">
      <table style={Object.fromEntries(labels)}>
        <thead>
          <tr>
            {columns.map((column, index) => (
              <th key={index}>{column}</th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export function Fact({ name, children }: Parent & { readonly name: string }): VNode {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

export function KeyLink({ api = 'v3', path }: { readonly api?: Api; readonly path: Bytes }): VNode {
  const isDirectory = api === 'v2' && path.endsWith('/');
  return (
    <a class="mono" href={link('keys', api, isDirectory ? { prefix: path } : { key: path })}>
      {escapeBytes(path)}
    </a>
  );
}
