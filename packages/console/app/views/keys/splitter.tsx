// The handle that widens the tree, by dragging or with the arrow keys.
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

const STORAGE_NAME = 'tree-width';
/** In percent of the browser's width. */
const WIDTH = { least: 15, initial: 30, most: 70, step: 5 } as const;

export function Splitter(): VNode {
  const handle = useRef<HTMLHRElement>(null);
  const [percent, setPercent] = useState(() => Number(localStorage.getItem(STORAGE_NAME)) || WIDTH.initial);
  useLayoutEffect(
    () => handle.current!.parentElement!.style.setProperty('--tree-width', `${percent}%`),
    [percent],
  );
  const resize = (wanted: number): void => {
    const width = Math.min(WIDTH.most, Math.max(WIDTH.least, wanted));
    localStorage.setItem(STORAGE_NAME, String(width));
    setPercent(width);
  };
  const drag = ({ pointerId, clientX }: PointerEvent): void => {
    if (!handle.current!.hasPointerCapture(pointerId)) return;
    const { left, width } = handle.current!.parentElement!.getBoundingClientRect();
    resize((100 * (clientX - handle.current!.offsetWidth / 2 - left)) / width);
  };
  return (
    <hr
      ref={handle}
      class="splitter"
      tabIndex={0}
      aria-label="Width of the tree"
      aria-orientation="vertical"
      aria-valuemin={WIDTH.least}
      aria-valuemax={WIDTH.most}
      aria-valuenow={Math.round(percent)}
      onPointerDown={({ pointerId }) => handle.current!.setPointerCapture(pointerId)}
      onPointerMove={drag}
      onKeyDown={({ key }) =>
        resize(percent + WIDTH.step * (Number(key === 'ArrowRight') - Number(key === 'ArrowLeft')))
      }
    />
  );
}
