// `npm run robustness`: runs member processes under real faults, and judges them with the simulator's checkers.
// `--help` lists the options.
import { setUp } from '../setup.mjs';

setUp();
await import(new URL('../../test/dist/robustness/main.js', import.meta.url).href);
