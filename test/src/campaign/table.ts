// The campaigns that today's code has passed, as a Markdown table.
import type { Campaign } from './campaigns.ts';
import type { Progress } from './progress.ts';
import { amountOf, type PortionRecord } from './records.ts';

export function table(campaigns: readonly Campaign[], progress: Progress): string {
  const lines = ['| campaign | passed | of | figures |', '|---|--:|--:|---|'];
  for (const campaign of campaigns) {
    const records = progress.recordsOf(campaign);
    const cells = [
      campaign.name,
      spaced(amountOf(records)),
      spaced(campaign.wanted),
      figuresOf(campaign, records),
    ];
    lines.push(`| ${cells.join(' | ')} |`);
  }
  return lines.join('\n');
}

function figuresOf({ name }: Campaign, records: readonly PortionRecord[]): string {
  if (records.length === 0) return '–';
  const all = (figure: string): number[] => records.map(({ figures }) => figures[figure] ?? 0);
  const sum = (figure: string): number => all(figure).reduce((total, each) => total + each, 0);
  const most = (figure: string): number => Math.max(...all(figure));
  if (name === 'seeds') return `${spaced(sum('virtualHours'))} virtual hours`;
  if (name === 'kills')
    return `${spaced(sum('duringStart'))} during a start; ${spaced(sum('acknowledged'))} of ${spaced(sum('writes'))} writes acknowledged`;
  const perSecond = spaced(amountOf(records) / sum('cpuSeconds'));
  return `${spaced(most('blocks'))} blocks, ${perSecond} per CPU second`;
}

function spaced(count: number): string {
  return count.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ' ');
}
