// Compares Quorate's path validation with Go's crypto/x509, and with the last release.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Draw } from '@quorate/simulator';
import { verifyChain } from '../../../packages/tls/dist/verify-chain.js';
import { runCommand } from '../conformance/run-command.ts';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { needs, released, tool } from '../harness/tools.ts';
import { type DrawnChain, drawChain } from './drawn-chains.ts';

const GO_VERIFIER = tool('verifychains');
const LAST_VERIFIER = released('packages/tls/dist/verify-chain.js');
/** Oddities that crypto/x509 may let pass, but not OpenSSL or Go's TLS. */
const LENIENCE_OF_GO = /purposes \[\]|key usage "none"|version 1|directory:|key "(ed448|rsa768)"/;

function isAcceptedBy(verify: typeof verifyChain, { presented, trusted, purpose }: DrawnChain): boolean {
  const parse = (certs: readonly string[]): X509Certificate[] =>
    certs.map((cert) => new X509Certificate(cert));
  return verify(parse(presented), parse(trusted), purpose) === undefined;
}

test(
  "a drawn chain gets Go's verdict, except for a few oddities that the last release refused too",
  needs(GO_VERIFIER, LAST_VERIFIER),
  async (t) => {
    const { verifyChain: lastVerify } = await import(pathToFileURL(LAST_VERIFIER).href);
    const firstSeed = seedOr(1);
    const chains = Array.from({ length: roundsOr(1500) }, (_, at) =>
      drawChain(new Draw(firstSeed + at, 'chain')),
    );
    const { code, stdout, stderr } = await runCommand(GO_VERIFIER, [], { input: JSON.stringify(chains) });
    assert.equal(code, 0, stderr);
    const refusalsOfGo = JSON.parse(stdout) as string[];
    const wrong: string[] = [];
    let accepted = 0;
    for (const [at, chain] of chains.entries()) {
      const refusal = refusalsOfGo[at] as string;
      const isAccepted = isAcceptedBy(verifyChain, chain);
      const mayRefuse = (): boolean =>
        LENIENCE_OF_GO.test(chain.oddities.join('; ')) && !isAcceptedBy(lastVerify, chain);
      const isWrong = isAccepted ? refusal !== '' : refusal === '' && !mayRefuse();
      if (isWrong)
        wrong.push(`seed ${firstSeed + at}: ${refusal || 'newly refused'} (${chain.oddities.join('; ')})`);
      if (isAccepted) accepted++;
    }
    t.diagnostic(`${accepted} of ${chains.length} accepted`);
    assert.deepEqual(wrong, []);
    assert.ok(accepted > 0 && accepted < chains.length);
  },
);
