// Compares Quorate's own path validation, which overrules a refusal by OpenSSL, with Go's crypto/x509.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { Draw } from '@quorate/simulator';
import { verifyChain } from '../../../packages/tls/dist/verify-chain.js';
import { runCommand } from '../conformance/run-command.ts';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { needs, tool } from '../harness/tools.ts';
import { drawChain } from './drawn-chains.ts';

const GO_VERIFIER = tool('verifychains');
const parse = (certs: readonly string[]): X509Certificate[] => certs.map((cert) => new X509Certificate(cert));

test('no drawn chain that Go refuses is accepted', needs(GO_VERIFIER), async (t) => {
  const firstSeed = seedOr(1);
  const chains = Array.from({ length: roundsOr(1500) }, (_, at) =>
    drawChain(new Draw(firstSeed + at, 'chain')),
  );
  const { code, stdout, stderr } = await runCommand(GO_VERIFIER, [], { input: JSON.stringify(chains) });
  assert.equal(code, 0, stderr);
  const refusalsOfGo = JSON.parse(stdout) as string[];
  const wronglyAccepted: string[] = [];
  const counts = { 'both accept': 0, 'both refuse': 0, 'only Go accepts': 0 };
  for (const [at, { presented, trusted, purpose, oddities }] of chains.entries()) {
    const isAccepted = verifyChain(parse(presented), parse(trusted), purpose) === undefined;
    const refusal = refusalsOfGo[at];
    if (refusal === '') counts[isAccepted ? 'both accept' : 'only Go accepts']++;
    else if (isAccepted) wronglyAccepted.push(`seed ${firstSeed + at}: ${refusal} (${oddities.join('; ')})`);
    else counts['both refuse']++;
  }
  t.diagnostic(JSON.stringify(counts));
  assert.deepEqual(wronglyAccepted, []);
  // A validator that refused everything would pass the check above.
  assert.ok(counts['both accept'] >= 4 * counts['only Go accepts'], JSON.stringify(counts));
});
