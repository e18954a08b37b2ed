/** Explains a timeout, which is all that a client sees of a member without a leader. */
import { type Advised, etcdctlAdvice } from '../cli/advice.ts';
import { stderr } from '../cli/output.ts';
import { endpointsOf, tlsOf } from '../v3/client-factory.ts';
import { scrape } from './scrape.ts';

const PROBE_TIMEOUT_MS = 1000;

export async function explainTimeout(invocation: Advised): Promise<void> {
  const { flags } = invocation;
  const settings = { tls: tlsOf(flags), timeoutMs: PROBE_TIMEOUT_MS };
  const scrapes = await Promise.all((await endpointsOf(flags)).map((url) => scrape(url, settings)));
  const urls = scrapes
    .filter(({ metrics }) => metrics?.sum('etcd_server_has_leader') === 0)
    .map(({ url }) => url);
  if (urls.length === 0) return;
  stderr.write(
    `note: there is no leader at ${urls.join(', ')}: the cluster has lost its quorum, or the member is cut off from it; to find out which, run:\n  $ ${etcdctlAdvice(invocation, ['doctor'])}\n`,
  );
}
