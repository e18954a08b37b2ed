// Builds the commands that etcdctl, etcdutl and the console tell the user to run. A printed command is pasted into a
// POSIX shell as it stands, so it names its cluster, quotes every word and holds no password.
// This file is an entry point of its own, because through the index every command would load the YAML parser.

/** How an invocation reached its cluster. */
export interface Connection {
  /** The word that runs etcdctl in the user's shell. */
  readonly program: string;
  /** The values of global flags by name, such as `endpoints`, `cacert` and `user`. None holds a password. */
  readonly flags: Readonly<Record<string, string>> & { readonly endpoints: string };
  /** The `ETCDCTL_*` variables that were set. etcdctl refuses a flag whose variable is set, even if it is empty. */
  readonly variables?: readonly string[];
  /** The flags that held a secret. The printed command takes each from its environment variable in the user's shell. */
  readonly secrets?: readonly ('user' | 'auth-jwt-token')[];
}

export interface CommandOptions {
  /** The URLs of certain members, in place of the invocation's endpoints. */
  readonly at?: readonly string[];
  /** Further global flags, such as `write-out`. Pass them here and not in `words`, because their environment variables may be set. */
  readonly flags?: Readonly<Record<string, string>>;
  /** Defaults to 3. A v2 command gets only the endpoints, the TLS files and `flags`, because v2 has its own users. */
  readonly api?: 2 | 3;
}

const V2_FLAGS = { endpoints: 'endpoints', cacert: 'ca-file', cert: 'cert-file', key: 'key-file' } as const;
const BOOLEAN = /^(true|false)$/;
/** etcdctl carries a byte that is not UTF-8 as the lone surrogate U+DC80 to U+DCFF. */
const RAW_BYTE = /^[\udc80-\udcff]$/;

/** The environment variable of a global flag. */
export function variableOf(flag: string): string {
  return `ETCDCTL_${flag.toUpperCase().replaceAll('-', '_')}`;
}

function escapeInvisible(character: string): string {
  const bytes = RAW_BYTE.test(character)
    ? [character.charCodeAt(0) & 0xff]
    : [...new TextEncoder().encode(character)];
  return bytes.map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
}

/**
 * Quotes text as one shell word on one line. The text is untrusted: members choose their own names and URLs, and clients their
 * keys.
 */
export function shellWord(text: string): string {
  if (/^[\w./@+:,-][\w./@+:,=-]*$/.test(text)) return text;
  if (!/\p{C}/u.test(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  return `$'${text.replace(/[\\']/g, '\\$&').replace(/\p{C}/gu, escapeInvisible)}'`;
}

export function shellCommand(words: readonly string[]): string {
  return words.map(shellWord).join(' ');
}

function flagWords(name: string, value: string): string[] {
  return BOOLEAN.test(value) ? [`--${name}=${value}`] : [`--${name}`, value];
}

/** Credentials that were given for TLS endpoints are never sent to a plain-text URL that a member advertises. */
function isDowngrade({ flags }: Connection, urls: readonly string[]): boolean {
  const isPlain = (url: string): boolean => /^(http|unix):/i.test(url);
  const hasTlsFlags = ['cacert', 'cert', 'insecure-skip-tls-verify', 'insecure-transport'].some(
    (name) => name in flags,
  );
  const isSecure = (url: string): boolean => /^(https|unixs):/i.test(url) || (hasTlsFlags && !isPlain(url));
  return urls.some(isPlain) && flags.endpoints.split(',').every(isSecure);
}

function v2Command(connection: Connection, words: readonly string[], { at, flags }: CommandOptions): string {
  const values: Record<string, string> = { ...connection.flags, ...(at && { endpoints: at.join() }) };
  // Without a scheme, v2 would use plain text despite the certificates.
  if (values['cacert'] || values['cert']) {
    values['endpoints'] = `${values['endpoints']}`.replace(/(?<=^|,)(?![a-z]+:\/\/)/gi, 'https://');
  }
  const given = [
    ...Object.entries(V2_FLAGS).map(([name, v2Name]) => [v2Name, values[name]] as const),
    ...Object.entries(flags ?? {}),
  ].flatMap(([name, value]) => (value ? flagWords(name, value) : []));
  // In v2, flags override variables, but DNS discovery and the members' advertised URLs override --endpoints, so both are turned off.
  const noDns = connection.variables?.includes('ETCDCTL_DISCOVERY_SRV') ? 'ETCDCTL_DISCOVERY_SRV= ' : '';
  return `ETCDCTL_API=2 ${noDns}${shellCommand([connection.program, '--no-sync', ...given, ...words])}`;
}

/**
 * An etcdctl command that reaches the connection's cluster. A setting whose variable was set becomes an assignment in
 * front of the command, which works whether the variable was exported or set for the one invocation.
 * @param words the command and its own flags and arguments, unquoted
 */
export function etcdctlCommand(
  connection: Connection,
  words: readonly string[],
  options: CommandOptions = {},
): string {
  if (options.api === 2) return v2Command(connection, words, options);
  const { program, variables = [] } = connection;
  const { at } = options;
  const isAnonymous = at !== undefined && isDowngrade(connection, at);
  const secrets: readonly string[] = isAnonymous ? [] : (connection.secrets ?? []);
  const values = {
    ...connection.flags,
    ...(at && { endpoints: at.join(), 'discovery-srv': '', 'discovery-srv-name': '' }),
    ...(isAnonymous && { user: '', 'auth-jwt-token': '' }),
    ...options.flags,
  };
  const assignments = variables.includes('ETCDCTL_API') ? ['ETCDCTL_API=3'] : [];
  const flags: string[] = [];
  for (const [name, value] of Object.entries(values)) {
    const variable = variableOf(name);
    if (secrets.includes(name)) assignments.push(`${variable}=\${${variable}:-${shellWord(value)}}`);
    else if (variables.includes(variable)) assignments.push(`${variable}=${value && shellWord(value)}`);
    else if (value !== '') flags.push(...flagWords(name, value));
  }
  // The shell refuses the command, and names the variable, until the user has set it.
  if (secrets.includes('auth-jwt-token')) {
    const variable = variableOf('auth-jwt-token');
    assignments.push(`${variable}=\${${variable}:?}`);
  }
  return [...assignments, shellCommand([program, ...flags, ...words])].join(' ');
}
