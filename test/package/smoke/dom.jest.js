const { underDom } = require('./dom.cjs');

test('the package works in a DOM environment', async () => {
  expect(typeof document).toBe('object');
  await underDom(require('quorate/client'), require('quorate/server'), require('quorate/testing'));
}, 120_000);
