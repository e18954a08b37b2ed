// The tree of folders and keys. Each open folder loads one page of its children.

import { type Bytes, escapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Child } from '../../../src/model/listing.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { useLoad } from '../../hooks.ts';
import { PAGE_ROWS } from '../../limits.ts';
import { link } from '../../state.ts';
import { Icon } from '../../ui/icon.tsx';
import { Empty } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';

interface TreeProps {
  readonly store: KeyStore;
  readonly selected: Child;
}

interface LevelProps extends TreeProps {
  readonly prefix: Bytes;
  readonly level: number;
}

function Row({ child, ...props }: LevelProps & { readonly child: Child }): VNode {
  const { store, prefix, selected, level } = props;
  const { path, isFolder } = child;
  const isSelected = selected.path === path && selected.isFolder === isFolder;
  const holdsSelection = isFolder && selected.path.startsWith(path);
  const [isOpen, setOpen] = useState(holdsSelection);
  useEffect(() => {
    if (holdsSelection && !isSelected) setOpen(true);
  }, [selected.path]);
  const toggleByArrow = (event: KeyboardEvent): void => {
    if (!isFolder || event.key !== (isOpen ? 'ArrowLeft' : 'ArrowRight')) return;
    event.stopPropagation();
    setOpen(!isOpen);
  };
  return (
    <>
      <a
        role="treeitem"
        href={link('keys', store.api, isFolder ? { prefix: path } : { key: path })}
        title={escapeBytes(path)}
        aria-level={level}
        aria-selected={isSelected}
        aria-expanded={isFolder ? isOpen : undefined}
        onClick={() => setOpen(isFolder && !isOpen)}
        onKeyDown={toggleByArrow}
      >
        <Icon name="chevron" />
        <Icon name={isFolder ? 'folder' : 'key'} />
        <span>{escapeBytes(path.slice(prefix.length) || path)}</span>
      </a>
      {isOpen && (
        <div class="branch">
          <Level {...props} prefix={path} level={level + 1} />
        </div>
      )}
    </>
  );
}

function Level(props: LevelProps): VNode {
  const { store, prefix, level } = props;
  const [limit, setLimit] = useState(PAGE_ROWS);
  const loaded = useLoad<readonly Child[]>(
    async (signal, showPartial) => {
      const children: Child[] = [];
      for await (const child of store.list(prefix, signal)) {
        if (children.push(child) > limit) break;
        if (child.isFolder) showPartial([...children]);
      }
      return children;
    },
    [limit],
    'changes',
  );
  const empty = (
    <Empty icon="folder" title="No keys yet">
      Keys appear here as they are written.
    </Empty>
  );
  return (
    <Show of={loaded}>
      {(children) => (
        <>
          {children.length === 0 && (level === 1 ? empty : <p class="loading">Empty</p>)}
          {children.slice(0, limit).map((child) => (
            <Row key={child.path} {...props} child={child} />
          ))}
          {children.length > limit && (
            <button
              type="button"
              role="treeitem"
              aria-level={level}
              onClick={() => setLimit(limit + PAGE_ROWS)}
            >
              Show more
            </button>
          )}
        </>
      )}
    </Show>
  );
}

export function moveFocus(event: KeyboardEvent): void {
  const rows = [...(event.currentTarget as Element).querySelectorAll<HTMLElement>('[role=treeitem]')];
  const row = event.target as HTMLElement;
  const targets: Readonly<Record<string, Element | null | undefined>> = {
    ArrowDown: rows[rows.indexOf(row) + 1],
    ArrowUp: rows[rows.indexOf(row) - 1],
    ArrowLeft: row.closest('.branch')?.previousElementSibling,
    Home: rows[0],
    End: rows.at(-1),
  };
  const target = targets[event.key];
  if (!(target instanceof HTMLElement) || event.altKey) return;
  event.preventDefault();
  target.focus();
}

export function Tree(props: TreeProps): VNode {
  return (
    <div class="tree" role="tree" aria-label="Keys" onKeyDown={moveFocus}>
      <Level {...props} prefix="" level={1} />
    </div>
  );
}
