// The tree of folders and keys. Each open folder loads one page of its children, and a second page that starts at the selected
// child if that is further down.

import { type Bytes, escapeBytes, formatCount, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Child, childOf } from '../../../src/model/listing.ts';
import { sleep } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { type Loaded, useLoad } from '../../hooks.ts';
import { PAGE_ROWS, SEARCH_DELAY_MS } from '../../limits.ts';
import { link, separatorOf } from '../../state.ts';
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

interface RowProps extends LevelProps {
  readonly child: Child;
  /** The number of keys under a folder, at any depth. */
  readonly count: number | undefined;
}

/** Scrolls only the tree. `scrollIntoView` would move the whole page on a phone. */
function reveal(row: HTMLElement): void {
  const tree = row.closest('.tree')!;
  const [inner, outer] = [row.getBoundingClientRect(), tree.getBoundingClientRect()];
  if (inner.bottom <= outer.top || inner.bottom > outer.bottom)
    tree.scrollTop += inner.top - outer.top - outer.height / 3;
}

function Row({ child, count, ...props }: RowProps): VNode {
  const { store, prefix, selected, level } = props;
  const { path, isFolder } = child;
  const isSelected = selected.path === path && selected.isFolder === isFolder;
  const holdsSelection = isFolder && selected.path.startsWith(path);
  const [isOpen, setOpen] = useState(holdsSelection);
  useEffect(() => {
    if (holdsSelection && !isSelected) setOpen(true);
  }, [selected.path]);
  const row = useRef<HTMLAnchorElement>(null);
  useLayoutEffect(() => {
    if (isSelected && row.current) reveal(row.current);
  }, [isSelected]);
  const toggleByArrow = (event: KeyboardEvent): void => {
    if (!isFolder || event.key !== (isOpen ? 'ArrowLeft' : 'ArrowRight')) return;
    event.stopPropagation();
    setOpen(!isOpen);
  };
  return (
    <>
      <a
        ref={row}
        role="treeitem"
        href={link('keys', store.api, isFolder ? { prefix: path } : { key: path })}
        title={escapeBytes(path) + (count === undefined ? '' : ` (${plural(count, 'key')})`)}
        aria-level={level}
        aria-selected={isSelected}
        aria-expanded={isFolder ? isOpen : undefined}
        onClick={() => setOpen(isFolder && !isOpen)}
        onKeyDown={toggleByArrow}
      >
        <Icon name="chevron" />
        <Icon name={isFolder ? 'folder' : 'key'} />
        <span>{escapeBytes(path.slice(prefix.length) || path)}</span>
        {count !== undefined && <small aria-hidden="true">{formatCount(count)}</small>}
      </a>
      {isOpen && (
        <div class="branch">
          <Level {...props} prefix={path} level={level + 1} />
        </div>
      )}
    </>
  );
}

/** Consecutive children of a folder. */
interface Run {
  readonly children: readonly Child[];
  /** The path of the child after them, if there is one. */
  readonly next?: Bytes;
}

/** Loads the children starting at `from`, or none if it is undefined. The returned function loads another page. */
function useRun({ store, prefix }: LevelProps, from: Bytes | undefined): [Loaded<Run>, () => void] {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const loaded = useLoad<Run>(
    async (signal, showPartial) => {
      const children: Child[] = [];
      for await (const child of from === undefined ? [] : store.list(prefix, from, signal)) {
        if (children.length === limit) return { children, next: child.path };
        children.push(child);
        if (child.isFolder) showPartial({ children: [...children] });
      }
      return { children };
    },
    [limit, from],
    from === undefined ? undefined : 'changes',
  );
  return [loaded, () => setLimit(limit + PAGE_ROWS)];
}

/** Counts one folder at a time, which leaves the browser's other connections free for the user's actions. */
function useCounts(store: KeyStore, children: readonly Child[]): ReadonlyMap<Bytes, number> | undefined {
  // v2 can count keys only by reading them all.
  const folders = children.filter(({ isFolder }) => isFolder && store.api === 'v3').map(({ path }) => path);
  return useLoad(
    async (signal) => {
      const counts = new Map<Bytes, number>();
      // While a listing is still growing, this wait is aborted before any request is sent.
      await sleep(SEARCH_DELAY_MS);
      for (const path of folders) counts.set(path, await store.count(path, signal));
      return counts;
    },
    [JSON.stringify(folders)],
    'changes',
  ).data;
}

function Level(props: LevelProps): VNode {
  const { store, prefix, level, selected } = props;
  const [tailStart, setTailStart] = useState<Bytes>();
  const [head, extendHead] = useRun(props, '');
  const [tail, extendTail] = useRun(props, tailStart);
  const { children: first = [], next } = head.data ?? {};
  const later = tail.data?.children.filter(({ path }) => next !== undefined && path >= next) ?? [];
  const counts = useCounts(store, [...first, ...later]);

  const wanted = selected.path.startsWith(prefix)
    ? childOf(prefix, selected.path, separatorOf(store.api)).path
    : '';
  const isMissing = next !== undefined && wanted >= next && !later.some(({ path }) => path === wanted);
  useEffect(() => {
    if (isMissing) setTailStart(wanted);
  }, [isMissing, wanted]);

  const row = (child: Child): VNode => (
    <Row key={child.path} {...props} child={child} count={counts?.get(child.path)} />
  );
  const more = (text: string, onClick: () => void): VNode => (
    <button type="button" role="treeitem" aria-level={level} onClick={onClick}>
      {text}
    </button>
  );
  const empty = (
    <Empty icon="folder" title="No keys yet">
      Keys appear here as they are written.
    </Empty>
  );
  return (
    <Show of={head}>
      {() => [
        first.length === 0 && (level === 1 ? empty : <p class="loading">Empty</p>),
        ...first.map(row),
        next !== later[0]?.path && more(later.length > 0 ? 'Show more in between' : 'Show more', extendHead),
        ...later.map(row),
        later.length > 0 && tail.data?.next !== undefined && more('Show more', extendTail),
      ]}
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
