// `npm run campaign`: runs simulator seeds, kills and fuzzing in resumable portions, and prints the progress.
// Counts add up in .cache/campaigns.jsonl until the code changes.
//   NAMES         only these campaigns: seeds, kills, fuzz, fuzz-hpack, …
//   --minutes M   how long to run (default 0, which only prints the progress)
//   --jobs J      concurrent portions (default: one per core)
import { setUp } from './setup.mjs';

setUp();
await import(new URL('../test/dist/campaign/main.js', import.meta.url).href);
