// Rules of Quorate's own path validation that the table of setups cannot express.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { asVersion1, type Identity, issue } from './testing/pki.ts';
import { verifyChain } from './verify-chain.ts';

function problem(chain: readonly Identity[], anchor: Identity): string {
  const parse = ({ cert }: Identity): X509Certificate => new X509Certificate(cert);
  return verifyChain(chain.map(parse), [parse(anchor)], 'serverAuth') ?? '';
}

const root = await issue({ subject: 'CN=root', isCa: true });

test('a version 1 certificate may sign only as a self-signed anchor', async () => {
  const oldRoot = asVersion1(root, root);
  assert.equal(problem([await issue({ issuer: oldRoot, subject: 'CN=root' })], oldRoot), '');
  const oldLeaf = asVersion1(await issue({ issuer: root, subject: 'CN=old' }), root);
  const below = await issue({ issuer: oldLeaf });
  assert.equal(problem([oldLeaf], root), '');
  assert.match(problem([below, oldLeaf], root), /not authorized to sign/);
  assert.match(problem([below], oldLeaf), /not authorized to sign/);
  const selfSignedLeaf = await issue({ subject: 'CN=self' });
  assert.match(problem([await issue({ issuer: selfSignedLeaf })], selfSignedLeaf), /not authorized to sign/);
});

test('an IPv4 address in IPv6 notation is permitted only by a range in that notation, and excluded by any', async () => {
  const mapped = `${'00'.repeat(10)}ffff7f000001`;
  const under = async (range: string, list = 'a0'): Promise<string> => {
    const issuer = await issue({
      subject: 'CN=ca',
      isCa: true,
      critical: { '2.5.29.30': `3026${list}2430228720${range}` },
    });
    return problem(
      [await issue({ issuer, hosts: [], critical: { '2.5.29.17': `30128710${mapped}` } })],
      issuer,
    );
  };
  assert.equal(await under(`${mapped}${'ff'.repeat(16)}`), '');
  assert.match(await under('00'.repeat(32)), /not authorized to sign for this name/);
  const EXCLUDED = 'a1';
  for (const range of [`${mapped}${'ff'.repeat(16)}`, '00'.repeat(32)])
    assert.match(await under(range, EXCLUDED), /not authorized to sign for this name/);
  assert.equal(await under('ff'.repeat(32), EXCLUDED), '');
});
