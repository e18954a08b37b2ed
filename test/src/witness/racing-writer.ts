// Increments a counter in a witness for ever, and prints each value that it has written successfully.
//   node racing-writer.js URL
import { randomUUID } from 'node:crypto';
import { openWitnessStore, parseWitnessUrl } from '@quorate/server/internal';
import { textOf } from './store-suite.ts';

const store = openWitnessStore(parseWitnessUrl(process.argv[2] ?? ''));
for (;;) {
  try {
    const found = await textOf(store, 'counter');
    if (found === undefined) console.log('missing');
    const value = Number.parseInt(found?.text ?? '', 10) + 1;
    if (await store.write('counter', Buffer.from(`${value} ${randomUUID()}`), found?.version))
      console.log(value);
  } catch (error) {
    console.error((error as Error).message);
  }
}
