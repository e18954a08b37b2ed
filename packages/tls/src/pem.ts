// PEM framing (RFC 7468).

/** The blocks with this label, each with its BEGIN and END lines. */
export function pemBlocks(text: string, label: 'CERTIFICATE' | 'TRUSTED CERTIFICATE' | 'X509 CRL'): string[] {
  return text.match(new RegExp(`-----BEGIN ${label}-----[^-]*-----END ${label}-----`, 'g')) ?? [];
}

export function toPem(label: string, der: Buffer): string {
  return `-----BEGIN ${label}-----\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}
