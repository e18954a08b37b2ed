// The peer URLs of the simulated machines.

const ADDRESS = /^http:\/\/10\.0\.\d+\.(\d+):2380$/;

/** A machine has many addresses, one in each network. */
export function addressOf(index: number, network = 0): string {
  return `http://10.0.${network}.${index + 1}:2380`;
}

/** The machine at an address; undefined if the URL is not a machine's address. */
export function machineAt(url: string): number | undefined {
  const match = ADDRESS.exec(url);
  return match === null ? undefined : Number(match[1]) - 1;
}
