import assert from 'node:assert/strict';
import { test } from 'node:test';
import { member, report } from './testing/members.ts';

const DAY_SECONDS = 86_400;
const EXPIRY = 'quorate_tls_certificate_expiry_timestamp_seconds{file="a.crt"}';

test('the certificate that is served is reported once, whatever the metric says', () => {
  const problems = (metricDays: number): string[] =>
    report(
      member('a', { [EXPIRY]: metricDays * DAY_SECONDS }, { certificateExpiryMs: 5000 * DAY_SECONDS }),
    ).map(({ problem }) => problem);
  assert.match(problems(365).join(), /^The certificate on the client port of a expires in [^.]*\.$/);
  assert.match(problems(5).join(), /^The certificate a.crt of a expires in [^.]*\.$/);
});

test('files that a member cannot load are reported, long before its certificate expires', () => {
  const findings = (failed: number) =>
    report(member('a', { [EXPIRY]: 365 * DAY_SECONDS, 'quorate_tls_reload_failed{file="a.crt"}': failed }));
  assert.deepEqual(findings(0), []);
  assert.match(findings(1)[0]?.problem ?? '', /^a cannot load its changed TLS file a.crt/);
});
