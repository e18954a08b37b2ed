// `npm run conformance -- [SUITE …]`: see test/src/conformance/main.ts.
import { setUp } from '../setup.mjs';

setUp();
await import(new URL('../../test/dist/conformance/main.js', import.meta.url).href);
