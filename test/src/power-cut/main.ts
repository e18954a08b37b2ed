// Cuts the power during and after every activity, at every speed, with one member, with three, and with a pair and its witness. It needs root.
//   node test/dist/power-cut/main.js [ROUNDS [MEMBER_FLAG …]]
import { ACTIVITIES, type ActivityName } from './activities.ts';
import type { Cut } from './cut.ts';
import { SPEEDS } from './disk.ts';
import { noPowerCuts, runPowerCuts } from './run.ts';

const [rounds = '1', ...flags] = process.argv.slice(2);
if (noPowerCuts || !/^[1-9]\d*$/.test(rounds)) {
  console.error(noPowerCuts || 'usage: node test/dist/power-cut/main.js [ROUNDS [MEMBER_FLAG …]]');
  process.exit(2);
}

function cutsOf(activity: ActivityName, members: number): Cut[] {
  if (activity === 'snapshot installation' && members < 3) return [];
  if (members === 2 ? activity === 'join' : activity.includes('the record')) return [];
  return [
    ['during', activity],
    [activity === 'writes' ? 'during' : 'after', activity],
  ];
}

for (let round = 1; round <= Number(rounds); round++) {
  for (const members of [1, 2, 3]) {
    const hasWitness = members === 2;
    const cuts = (Object.keys(ACTIVITIES) as ActivityName[]).flatMap((name) => cutsOf(name, members));
    for (const speed of SPEEDS) {
      console.log(`Round ${round}: a cluster of ${members} with ${speed}`);
      console.log(await runPowerCuts({ members, hasWitness, speed, cuts, flags }));
    }
    console.log(`Round ${round}: a cluster of ${members} with fragmented stores`);
    console.log(
      await runPowerCuts({ members, hasWitness, speed: 'fast syncs', cuts, flags, isFragmented: true }),
    );
  }
}
console.log('No acknowledged write was lost.');
