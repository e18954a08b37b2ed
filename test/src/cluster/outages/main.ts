// Performs one outage on one build, and prints how it has ended as JSON. The arguments are the build, the script, and perhaps
// the most remedies to try. It must run through `isolated`, which also ends the members.
import { parseOutage, performOutage } from '@quorate/simulator';
import { type Build, realOutageSite } from './site.ts';

const [build, script, maxHelp] = process.argv.slice(2) as [Build, string, string?];
const trace = (line: string): void => console.error(`${(performance.now() / 1000).toFixed(0)} s: ${line}`);
const site = realOutageSite(build, parseOutage(script).setup, trace);
const ending = await performOutage(site, script, trace, maxHelp ? Number(maxHelp) : undefined);
trace('the end');
process.stdout.write(JSON.stringify(ending), () => process.exit());
