// The console's entry point.
import { render } from 'preact';
import { pollCluster } from './api/cluster.ts';
import { pollHealth } from './api/health.ts';
import { adoptRelayToken } from './api/http.ts';
import { startSession } from './api/session.ts';
import { Shell } from './shell.tsx';
import { Failure } from './ui/load-state.tsx';

const root = document.getElementById('app')!;
document.documentElement.style.colorScheme = localStorage.getItem('theme') ?? '';
adoptRelayToken();
startSession().then(
  () => {
    render(<Shell />, root);
    return Promise.all([pollHealth(), pollCluster()]);
  },
  (error: Error) => render(<Failure error={error} />, root),
);
