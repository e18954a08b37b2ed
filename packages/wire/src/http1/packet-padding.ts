/** Headers that make a request larger than a jumbo frame. There are two, because proxies limit one to 8 KiB. */
export function packetPadding(): Record<string, string> {
  const filler = 'x'.repeat(4600);
  return { 'X-Padding-1': filler, 'X-Padding-2': filler };
}
