/** The `etcdctl` command. */
import { exitOnSignalsAsPid1, exitProcess, nameProcess, tolerateDeletedDirectory } from '@quorate/base';
import { commandArguments } from './cli/argument-bytes.ts';
import { runEtcdctl } from './etcdctl.ts';

// The raw arguments must be read before the name replaces them.
const args = commandArguments();
nameProcess('etcdctl');
exitOnSignalsAsPid1();
tolerateDeletedDirectory([...args, ...Object.values(process.env)].join(' '));
// Open connections and timers would keep the process alive after the command is done.
exitProcess(await runEtcdctl(args));
