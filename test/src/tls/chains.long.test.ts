// Compares Quorate's own path validation, which overrules a refusal by OpenSSL, with Go's crypto/x509 and with the last release.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Draw } from '@quorate/simulator';
import { verifyChain } from '../../../packages/tls/dist/verify-chain.js';
import { runCommand } from '../conformance/run-command.ts';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { LAST_RELEASE, needs, released, tool } from '../harness/tools.ts';
import { type DrawnChain, drawChain } from './drawn-chains.ts';

const GO_VERIFIER = tool('verifychains');
const LAST_VERIFIER = released(LAST_RELEASE, 'packages/tls/dist/verify-chain.js');
/** Go refuses a name that it cannot parse, even if no constraint has its form. Such a name violates none, and Go etcd 3.4 accepts some. */
const UNPARSED_NAME = /cannot parse|cannot be matched against constraints/;

function isAcceptedBy(verify: typeof verifyChain, { presented, trusted, purpose }: DrawnChain): boolean {
  const parse = (certs: readonly string[]): X509Certificate[] =>
    certs.map((cert) => new X509Certificate(cert));
  return verify(parse(presented), parse(trusted), purpose) === undefined;
}

test(
  'a drawn chain is refused if Go distrusts it, and accepted if Go and the last release accept it',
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
      const isWrong = isAccepted
        ? refusal !== '' && !UNPARSED_NAME.test(refusal)
        : refusal === '' && isAcceptedBy(lastVerify, chain);
      if (isWrong)
        wrong.push(`seed ${firstSeed + at}: ${refusal || 'newly refused'} (${chain.oddities.join('; ')})`);
      if (isAccepted) accepted++;
    }
    t.diagnostic(`${accepted} of ${chains.length} accepted`);
    assert.deepEqual(wrong, []);
    assert.ok(accepted > 0 && accepted < chains.length);
  },
);
