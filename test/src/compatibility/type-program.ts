// Generates a program that reads, constructs and extends every export of a release, and compiles it against another build.
import { appendFileSync, existsSync, realpathSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { compile, createApplication } from './application.ts';
import { writeKnownTypes } from './known-types.ts';
import { subclassesOfShapes, subclassOf } from './overrides.ts';

const ENTRY_POINTS = ['client', 'server', 'testing'];

/** `Lost` is the paths of the fields and parameters that are gone. An assignment does not miss the optional ones. */
const PRELUDE = `
declare function value<T>(): T;
type Keys<T> = T extends object ? keyof T & string : never;
type Field<T, K> = T extends object ? (K extends keyof T ? T[K] : never) : never;
type Parts<T> = T extends (...args: infer A) => infer R ? Omit<A, keyof []> & { result: R }
  : T extends Promise<infer E> | readonly (infer E)[] | AsyncGenerator<infer E> ? { item: E } : T;
type Lost<Old, New, Depth extends 0[] = []> = Depth['length'] extends 5 ? never
  : (<T>() => T extends Old ? 0 : 1) extends <T>() => T extends New ? 0 : 1 ? never
  : unknown extends Old | New ? never
  : { [K in Keys<Parts<Old>>]: K extends Keys<Parts<New>>
      ? \`\${K}.\${Lost<Field<Parts<Old>, K>, Field<Parts<New>, K>, [...Depth, 0]> & string}\` : K }[Keys<Parts<Old>>];
${ENTRY_POINTS.map((name) => `import * as ${name} from 'quorate/${name}';`).join('\n')}`;

interface Declaration {
  readonly file: string;
  readonly name: string;
  readonly statements: readonly { readonly kind: string; readonly code: string }[];
}

/** The release's own declaration-files.mjs. */
interface DeclarationReader {
  publicDeclarations(entryPoint: string): (Declaration & { readonly alias: string })[];
  resolve(file: string, name: string): Declaration | undefined;
}

/** The text of each type parameter of a declaration. */
function typeParametersOf(code: string): string[] {
  const rest = /^(?:abstract )?\w+ \w+<(.*)/s.exec(code)?.[1];
  const parameters: string[] = [];
  let [depth, text] = [0, ''];
  for (const token of rest?.match(/=>|./gs) ?? []) {
    if (depth === 0 && token === '>') return [...parameters, text];
    depth += Number('<([{'.includes(token)) - Number('>)]}'.includes(token));
    if (depth === 0 && token === ',') {
      parameters.push(text);
      text = '';
    } else text += token;
  }
  return parameters;
}

class Program {
  /** Each statement by its description, such as `reads client.Entry`. */
  readonly uses = new Map<string, string>();
  readonly #types: string;
  readonly #known: string;
  #aliases = 0;

  constructor(baseline: string, known: string) {
    this.#types = join(baseline, 'dist', 'types');
    this.#known = known;
  }

  /** Names a type as it is written in one of the baseline's files. */
  known(file: string, type: string): string {
    const path = join(this.#known, relative(this.#types, file));
    const alias = `Known${this.#aliases++}`;
    appendFileSync(path, `export type ${alias} = ${type};\n`);
    return `import(${JSON.stringify(path.replace(/\.d\.ts$/, '.js'))}).${alias}`;
  }

  reads(name: string, old: string, current: string): void {
    this.uses.set(`reads ${name}`, `const _: ${old} = value<${current}>();`);
    this.uses.set(`names the fields of ${name}`, `const _: never = value<Lost<${old}, ${current}>>();`);
  }

  usesType(name: string, file: string, local: string, code: string): void {
    const args = this.#typeArguments(file, code);
    const old = this.known(file, `${local}${args}`);
    this.reads(name, old, `${name}${args}`);
    this.uses.set(`constructs ${name}`, `const _: ${name}${args} = value<${old}>();`);
    if (code.startsWith('interface'))
      this.uses.set(`overrides the methods of ${name}`, subclassOf(`${name}${args}`, code));
  }

  /** `current` is how the program names the class. By default, it is the candidate's class of the same name. */
  usesClass(
    label: string,
    { file, name, statements }: Declaration,
    { current, isValue }: { current?: string; isValue: boolean },
  ): void {
    const code = statements.find(({ kind }) => kind === 'class')?.code;
    if (code === undefined) return;
    const args = this.#typeArguments(file, code);
    const self = `import(${JSON.stringify(join(this.#known, relative(this.#types, file)).replace(/\.d\.ts$/, '.js'))})`;
    const [old, now] = [`${self}.${name}$`, current ?? `${self}.${name}`];
    this.reads(label, `${old}${args}`, `${now}${args}`);
    this.uses.set(`overrides the methods of ${label}`, subclassOf(`${now}${args}`, code));
    if (!isValue) return;
    const statics = (type: string): string => `Omit<typeof ${type}, 'prototype'>`;
    this.reads(`the static members of ${label}`, statics(old), statics(now));
    if (!/^ +constructor\(/m.test(code)) return;
    const constructs = (type: string): string => `((...args: ConstructorParameters<typeof ${type}>) => void)`;
    this.reads(`the constructor of ${label}`, constructs(old), constructs(now));
  }

  /** Each parameter's constraint, or else a type of its own. */
  #typeArguments(file: string, code: string): string {
    const args = typeParametersOf(code).map((parameter, at) => {
      const constraint = / extends (.*?)(?: = .*)?$/s.exec(parameter)?.[1];
      return constraint === undefined ? `{ argument: ${at} }` : this.known(file, constraint);
    });
    return args.length === 0 ? '' : `<${args.join(', ')}>`;
  }
}

async function generate(baseline: string, known: string): Promise<Map<string, string>> {
  const load = (path: string): Promise<object> => import(pathToFileURL(join(baseline, path)).href);
  // Releases up to 0.6 have no groups of scripts.
  const scripts = existsSync(join(baseline, 'scripts/build')) ? 'scripts/build' : 'scripts';
  const reader = (await load(`${scripts}/declaration-files.mjs`)) as DeclarationReader;
  const program = new Program(baseline, known);
  for (const entryPoint of ENTRY_POINTS) {
    const values = await load(`dist/${entryPoint}.js`);
    for (const declaration of reader.publicDeclarations(entryPoint)) {
      const { file, name: local, alias, statements } = declaration;
      const [name, isValue] = [`${entryPoint}.${alias}`, alias in values];
      if (isValue) program.uses.set(`imports ${name}`, `void ${name};`);
      for (const { kind, code } of statements) {
        if (kind === 'class') program.usesClass(name, declaration, { current: name, isValue });
        else if (kind === 'interface' || kind === 'type') program.usesType(name, file, local, code);
        else if (kind === 'namespace') {
          const qualified = code.replace(/(?<= extends )\w+/g, (type) =>
            code.includes(`type ${type} `) ? `${local}.${type}` : type,
          );
          for (const [line, member] of qualified.matchAll(/(?<=^ {4})type (\w+).*/gm))
            program.usesType(`${name}.${member}`, file, `${local}.${member}`, line);
        } else if (isValue) {
          program.reads(`the value ${name}`, program.known(file, `typeof ${local}`), `typeof ${name}`);
          // A constant can export a class, as `Session` does.
          for (const [, used = ''] of code.matchAll(/typeof (\w+)/g)) {
            const target = reader.resolve(file, used);
            if (target !== undefined) program.usesClass(`${used} in ${name}`, target, { isValue });
          }
        }
      }
    }
  }
  return program.uses;
}

export interface TypeCheck {
  readonly uses: readonly string[];
  /** The compiler's error for each use that does not compile. */
  readonly broken: ReadonlyMap<string, string>;
}

/** Both builds are given by their directories. */
export async function checkTypes(t: TestContext, baseline: string, candidate: string): Promise<TypeCheck> {
  const application = createApplication(t, candidate);
  const known = join(application, 'known');
  writeKnownTypes(baseline, realpathSync(candidate), known);
  const statements = new Map([
    ...(await generate(realpathSync(baseline), known)),
    ...subclassesOfShapes(baseline, realpathSync(candidate)),
  ]);
  const lines = [...statements.values()].map((statement) => `{ ${statement} }`);
  writeFileSync(join(application, 'program.ts'), lines.join('\n') + PRELUDE);
  // The declarations are checked too: a type that the rewriting had broken would be `any`, and pass every use.
  const errors = await compile(application, [
    '--noEmit',
    '--skipDefaultLibCheck',
    '--exactOptionalPropertyTypes',
    'program.ts',
  ]);
  const uses = [...statements.keys()];
  const useOf = (error: string): string => uses[Number(/^program\.ts\((\d+)/.exec(error)?.[1]) - 1] ?? error;
  return { uses, broken: new Map(errors.map((error) => [useOf(error), error])) };
}
