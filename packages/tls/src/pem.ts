// PEM framing (RFC 7468).

/** The blocks with this label, each with its BEGIN and END lines. */
export function pemBlocks(text: string, label: 'CERTIFICATE' | 'TRUSTED CERTIFICATE' | 'X509 CRL'): string[] {
  return text.match(new RegExp(`-----BEGIN ${label}-----[^-]*-----END ${label}-----`, 'g')) ?? [];
}

/** The text without indentation and blank lines, which editors and templates add and OpenSSL refuses inside a block. */
export function withoutBlanks(text: string): string {
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  return `${lines.filter((line) => line !== '').join('\n')}\n`;
}

export function fromPem(block: string): Buffer {
  return Buffer.from(block.replace(/-----.*?-----/g, ''), 'base64');
}

export function toPem(label: string, der: Buffer): string {
  return `-----BEGIN ${label}-----\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}
