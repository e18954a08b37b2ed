// `npm run campaign`: what the code that is checked out has been through, of what it shall have been before it is trusted:
// seeds of the simulator, kills, inputs for each reader. Counts add up in .cache/campaigns.jsonl for as long as that code stays.
//   NAMES         only these: seeds, kills, fuzz, fuzz-hpack, …
//   --minutes M   goes on for so long with what is missing (default 0)
//   --jobs J      so many portions at a time (default: one a core)
import { setUp } from './setup.mjs';

setUp();
await import(new URL('../test/dist/campaign/main.js', import.meta.url).href);
