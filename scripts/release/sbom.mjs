// The software bill of materials, in CycloneDX. `npm sbom` knows neither the runtime nor the libraries that are compiled in.
import { distinct } from './libraries.mjs';

const file = (name, content) => ({ type: 'file', name, hashes: [{ alg: 'SHA-256', content }] });

/** Each edited file has its hash as shipped, and as its ancestor the file that the package's authors published. */
function modifications(edits) {
  const notes = [...new Set(edits.map(({ change }) => change))].join(' ');
  return {
    pedigree: { patches: [{ type: 'unofficial' }], notes },
    components: edits.map(({ name, original, shipped }) => ({
      ...file(name, shipped),
      pedigree: { ancestors: [file(name, original)] },
    })),
  };
}

function component({ name, version, license, integrity, edits = [] }) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  const content = Buffer.from(integrity.replace(/^sha512-/, ''), 'base64').toString('hex');
  const isRuntime = name.startsWith('node-linux-');
  return {
    type: isRuntime ? 'application' : 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    // Scanners find Node.js's vulnerabilities by this name, not by that of the package that carries it.
    ...(isRuntime && { cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    licenses: [{ expression: license }],
    hashes: [{ alg: 'SHA-512', content }],
    ...(edits.length > 0 && modifications(edits)),
  };
}

/** It has no timestamp or serial number, so that it is reproducible. */
export function sbom(version, components) {
  const product = { type: 'application', name: 'quorate', version, licenses: [{ expression: 'Apache-2.0' }] };
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: product },
    components: distinct(components).map(component),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
