// Lets a command outlive its terminal under nohup.
import { isatty } from 'node:tty';

// Node.js resets the ignored SIGHUP that nohup passes on. nohup also redirects all output away from the terminal,
// so that is taken as the sign to survive a hangup.
if (!isatty(1) && !isatty(2)) process.on('SIGHUP', () => {});
