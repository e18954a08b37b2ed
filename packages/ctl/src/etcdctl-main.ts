/** The `etcdctl` command. */
import {
  exitOnSignalsAsPid1,
  exitProcess,
  ignoreHangupUnderNohup,
  nameProcess,
  tolerateDeletedDirectory,
} from '@quorate/host';
import { commandArguments } from './cli/argument-bytes.ts';
import { runEtcdctl } from './etcdctl.ts';

// The raw arguments must be read before the name replaces them.
const args = commandArguments();
nameProcess('etcdctl');
ignoreHangupUnderNohup();
exitOnSignalsAsPid1();
tolerateDeletedDirectory([...args, ...Object.values(process.env)].join(' '));
// Open connections and timers would keep the process alive after the command is done.
// As with a top-level `await`, a command that can never finish must not exit with 0.
process.exitCode = 13;
void runEtcdctl(args).then(exitProcess);
