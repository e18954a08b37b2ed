/** The `etcdutl` command. */
import {
  exitOnSignalsAsPid1,
  exitProcess,
  ignoreHangupUnderNohup,
  nameProcess,
  tolerateDeletedDirectory,
} from '@quorate/host';
import { commandArguments } from './cli/argument-bytes.ts';
import { runEtcdutl } from './etcdutl/run.ts';

// Read the raw arguments first, because setting the process name overwrites them.
const args = commandArguments();
nameProcess('etcdutl');
ignoreHangupUnderNohup();
exitOnSignalsAsPid1();
tolerateDeletedDirectory([...args, ...Object.values(process.env)].join(' '));
// Exit explicitly when the command is done, because the threads of an opened store would keep the process alive. If the event
// loop empties before that, exit with 13 rather than 0, as Node.js does for an unsettled top-level `await`.
process.exitCode = 13;
void runEtcdutl(args).then(exitProcess);
