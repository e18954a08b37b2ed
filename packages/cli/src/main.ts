// The entry point of `etcd`. Scripts often ask only for the version, which does not need the server's code.
import { versionText } from './version.ts';

if (process.argv.length === 3 && process.argv[2] === '--version') process.stdout.write(versionText());
else void import('./command.ts');
