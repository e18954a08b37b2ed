/** Limits of export, apply and undo. */

/** How often undo asks whether the watch that reads the history has caught up. */
export const HISTORY_POLL_MS = 150;
/** How many past changes undo offers. */
export const LISTED_PAST_CHANGES = 10;

/** `undo --time` groups consecutive single deletes as one change, such as a script's, unless they are more than this far apart. */
export const MAX_DELETE_PAUSE_MS = 10_000;

/** How long `undo --time` waits for the archive to reach the given time, and how often it polls. Members upload every second. */
export const ARCHIVE_WAIT_MS = 10_000;
export const ARCHIVE_POLL_MS = 1000;

/** How many keys of the prefix undo compares between the archive and the cluster. */
export const COMPARED_KEYS = 100;
