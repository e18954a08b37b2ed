// What all plots share: their colours, their heading, and an SVG file that is the same on every machine.
import * as Plot from '@observablehq/plot';
import { parseHTML } from 'linkedom';

/** They stand out on both backgrounds, and differ for colour-blind readers too. */
export const COLORS = { quorate: '#2f81f7', go: '#d9690f', neither: '#848d97' } as const;
const WIDTH_PX = 880;

/** An image follows the browser's theme, which need not be the page's, so it has its own background. */
const THEMES =
  'svg{color:#1f2328;background:#fff}@media(prefers-color-scheme:dark){svg{color:#e6edf3;background:#0d1117}}';

/** A text in its colour. */
export type Legend = readonly (readonly [text: string, color: string])[];

/** The legend, the caption and the note take the first 50 pixels of the top margin. */
export function drawSvg(
  legend: Legend,
  [caption, note = '']: readonly string[],
  options: Plot.PlotOptions,
): string {
  const { document } = parseHTML('<html></html>');
  const svg = Plot.plot({ document, width: WIDTH_PX, ...options });
  svg.setAttribute('xmlns', 'http://www.w3.org/2000/svg');
  svg.setAttribute('role', 'img');
  svg.setAttribute('aria-label', caption);
  svg.setAttribute('font-size', '12');
  svg.setAttribute('font-family', 'Helvetica, Arial, sans-serif');
  svg.querySelector('style').textContent = THEMES;
  const keys = legend.map(([text, color]) => `<tspan dx="16" fill="${color}">■ ${text}</tspan>`).join('');
  const corner = `<text x="${WIDTH_PX - 16}" y="20" text-anchor="end">${note}</text>`;
  const heading = `<g text-anchor="start"><text y="20" font-weight="bold">${keys}</text><text x="16" y="39">${caption}</text>${corner}</g>`;
  return (
    String(svg)
      .replace(/<\/svg>$/, `${heading}</svg>\n`)
      // The last digits of a logarithm can differ between versions of V8.
      .replace(/\d+\.\d{5,}(e-\d+)?/g, (number) => String(Number(Number(number).toFixed(2))))
      .replaceAll('<g ', '\n<g ')
  );
}
