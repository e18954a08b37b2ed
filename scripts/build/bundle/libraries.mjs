// Which libraries from the registry are compiled into dist/, and their licenses. All others are dependencies of the
// root package.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { root } from '../../setup.mjs';

/**
 * Tracing uses a small part of the OpenTelemetry SDK, whose API package is installed anyway, for prom-client. The archive
 * uses a small part of age's cryptography libraries. Only Windows needs cross-spawn and its three dependencies.
 * The credential providers are a small part of AWS's packages.
 */
const INLINED =
  /^@quorate\/|^@opentelemetry\/(?!api$)|^(age-encryption|aws4fetch|diff|fflate\/browser|get-east-asian-width|leven|pprof-format|sax)$|^(cross-spawn|path-key|shebang-(command|regex))$|^@(aws|aws-sdk|noble|scure|smithy)\/|^(bowser|tslib)$/;

export const externalLibraries = {
  name: 'external-libraries',
  setup({ onResolve }) {
    // A specifier with # is private to the importing package, and cannot be resolved from dist/.
    onResolve({ filter: /^[^./#]/ }, ({ path, kind }) =>
      kind === 'entry-point' || isAbsolute(path) || INLINED.test(path) ? undefined : { path, external: true },
    );
  },
};

/** @returns the license of every library that has code in one of the esbuild results */
export function licenses(results) {
  const directories = results
    .flatMap(({ metafile }) => Object.values(metafile.outputs))
    .flatMap(({ inputs }) => Object.keys(inputs))
    .flatMap((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  return [...new Set(directories)]
    .sort()
    .map((directory) => {
      const read = (file) => readFileSync(join(root, directory, file), 'utf8');
      const { name, version } = JSON.parse(read('package.json'));
      // Some packages of AWS's SDK lack the license file that all of them share.
      const shared = name.startsWith('@aws-sdk/') ? '../core/LICENSE' : undefined;
      const file = readdirSync(join(root, directory)).find((entry) => /^licen[cs]e/i.test(entry)) ?? shared;
      if (file === undefined) throw new Error(`${name} has no license file, so it cannot be bundled`);
      const notice = existsSync(join(root, directory, 'NOTICE')) ? `\n${read('NOTICE')}` : '';
      return `===== ${name} ${version} =====\n\n${read(file)}${notice}`;
    })
    .join('\n\n');
}
