// The cluster's failure tolerance, and the findings of `etcdctl doctor`.

import { type Finding, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import type { Health } from '../../../src/model/health.ts';
import { link } from '../../state.ts';
import { Advice } from '../../ui/cluster-state.tsx';
import { Button } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { Card, Notice } from '../../ui/layout.tsx';
import { askToDisarm } from './actions.tsx';

const ALARMS = ['NOSPACE', 'CORRUPT'];
const SPACE_CHECKS = ['quota', 'compaction'];

function FindingRow({ finding }: { readonly finding: Finding }): VNode {
  const { check, severity, problem } = finding;
  const tone = severity === 'critical' ? 'bad' : 'warn';
  const alarm = check === 'alarm' ? ALARMS.find((type) => problem.startsWith(`The ${type} `)) : undefined;
  return (
    <li class={`finding ${tone}`}>
      <Icon name={tone} />
      <div class="grow">
        <strong>{problem}</strong>
        <Advice finding={finding} />
      </div>
      <div class="row">
        {(alarm === 'NOSPACE' || SPACE_CHECKS.includes(check)) && (
          <a class="button" href={link('maintenance')}>
            Open maintenance
          </a>
        )}
        {alarm && <Button onClick={() => askToDisarm(alarm)}>Disarm alarm</Button>}
      </div>
    </li>
  );
}

export function Findings({ health: { tolerance, findings, tone } }: { readonly health: Health }): VNode {
  const [worst] = findings;
  const aboutQuorum = worst?.check === 'quorum' || worst?.check === 'failure-tolerance' ? worst : undefined;
  const others = findings.filter((finding) => finding !== aboutQuorum);
  const summary = `${plural(findings.length, 'problem')} found`;
  const leadsWithTolerance =
    aboutQuorum !== undefined ||
    findings.length === 0 ||
    (tolerance.tone !== 'good' && worst?.check.startsWith('member-'));
  return (
    <>
      <Notice
        tone={findings.length === 0 ? tolerance.tone : tone}
        title={leadsWithTolerance ? tolerance.title : summary}
        actions={
          tone === 'good' && tolerance.tone === 'good' && <span class="muted nowrap">No problems found</span>
        }
      >
        {!leadsWithTolerance && `${tolerance.title}. `}
        {tolerance.detail}
        {aboutQuorum?.problem.slice(`${tolerance.title}. ${tolerance.detail}`.length)}
        {aboutQuorum && <Advice finding={aboutQuorum} />}
      </Notice>
      {others.length > 0 && (
        <Card title="Findings">
          <ul class="findings">
            {others.map((finding, index) => (
              <FindingRow key={index} finding={finding} />
            ))}
          </ul>
        </Card>
      )}
    </>
  );
}
