// Finds the texts of the gRPC statuses and watch cancellations in the sources of the member and the proxy.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Node, parseSync, visitorKeys } from 'oxc-parser';
import { projectRoot } from '../harness/process.ts';

const FOLDERS = ['server/src', 'proxy/src/grpc', 'wire/src/server', 'wire/src/grpc'];
/** The v2 API and the JSON gateway respond over HTTP, which `EtcdClient` does not use. */
const EXCLUDED = /\.test\.ts$|\/testing\/|\/api\/(v2|gateway)\/|\/v2-(policy|memory|support)\.ts$/;
/** Stands for a part of a text that is known only at run time. */
export const VARIABLE = '…';

interface Site {
  readonly file: string;
  readonly node: Node;
  /** The innermost named function or class, with the parameters of the function or constructor. */
  readonly owner: { readonly name: string; readonly parameters: readonly string[] };
}

export function serverSources(): Map<string, string> {
  const packages = join(projectRoot, 'packages');
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(join(packages, folder), { recursive: true, encoding: 'utf8' }).map(
      (name) => `${folder}/${name.replaceAll('\\', '/')}`,
    ),
  ).filter((file) => file.endsWith('.ts') && !EXCLUDED.test(file));
  return new Map(files.map((file) => [file, readFileSync(join(packages, file), 'utf8')]));
}

/** Omits errors that are only passed on, and those of `errors` in `@quorate/base`. */
export function errorTexts(sources: ReadonlyMap<string, string>): { file: string; text: string }[] {
  const sites: Site[] = [];
  for (const [file, source] of sources) {
    if (/GrpcCode|Error\(|etcdserver|cancel|refuse|\.(fail|end)\(/.test(source))
      collect({ file, node: parseSync(file, source).program, owner: { name: '', parameters: [] } }, sites);
  }
  return sites.flatMap((site) =>
    textsOf(messageOf(site), site, sites).map((text) => ({ file: site.file, text })),
  );
}

function collect({ file, node, owner }: Site, sites: Site[]): void {
  if (node.type === 'FunctionDeclaration')
    owner = { name: nameOf(node.id), parameters: node.params.map(nameOf) };
  if (node.type === 'ClassDeclaration') owner = { name: nameOf(node.id), parameters: [] };
  if (node.type === 'MethodDefinition' && node.kind === 'constructor')
    owner = { ...owner, parameters: node.value.params.map(nameOf) };
  if (/^(Call|New|Array|Object)Expression|VariableDeclarator|ReturnStatement/.test(node.type))
    sites.push({ file, node, owner });
  for (const key of visitorKeys[node.type] ?? []) {
    const children: Node | null | (Node | null)[] = Reflect.get(node, key);
    for (const child of Array.isArray(children) ? children : [children])
      if (child) collect({ file, node: child, owner }, sites);
  }
}

function nameOf(node: Node | null | undefined): string {
  if (node?.type === 'MemberExpression') return nameOf(node.property);
  return node?.type === 'Identifier' || node?.type === 'PrivateIdentifier' ? node.name : '';
}

function isCode(node: Node | null | undefined): boolean {
  return node?.type === 'MemberExpression' && nameOf(node.object) === 'GrpcCode';
}

function afterCode(nodes: readonly (Node | null)[]): Node | null | undefined {
  return nodes.find((node, index) => isCode(nodes[index - 1]) && !isCode(node));
}

/** The expression that gives an error its text, if the site makes an error. */
function messageOf({ file, node }: Site): Node | null | undefined {
  if (node.type === 'ArrayExpression') return afterCode(node.elements);
  if (node.type === 'ObjectExpression') {
    const fields = new Map(
      node.properties.flatMap((each) => (each.type === 'Property' ? [[nameOf(each.key), each.value]] : [])),
    );
    return fields.get(isCode(fields.get('code')) ? 'message' : 'cancelReason');
  }
  if (node.type !== 'CallExpression' && node.type !== 'NewExpression') return undefined;
  const name = nameOf(node.callee);
  const [first, second] = node.arguments;
  if (file.includes('/v3/watch/') && name === 'refuse') return first;
  if (file.includes('/v3/watch/') && name === 'cancel') return second;
  if (name === 'EtcdError' || name === 'GrpcError') return second;
  const hasCode = nameOf(first) === 'code' || (first?.type === 'Literal' && Number(first.value) <= 16);
  return hasCode && /^(fail|end|endNow)$/.test(name) ? second : afterCode(node.arguments);
}

/** Follows constants, functions that return a text, and parameters to their arguments. */
function textsOf(node: Node | null | undefined, site: Site, sites: readonly Site[]): string[] {
  const here = (part: Node | undefined): string[] => textsOf(part, site, sites);
  const from = (pick: (other: Site) => Node | null | undefined | false): string[] => {
    const found = sites.filter(pick);
    const local = found.filter(({ file }) => file === site.file);
    return (local.length > 0 ? local : found).flatMap((other) => textsOf(pick(other) || null, other, sites));
  };
  switch (node?.type) {
    case undefined:
      return [];
    case 'Literal':
      return typeof node.value === 'string' && node.value !== '' ? [node.value] : [];
    case 'BinaryExpression':
      return here(node.left).map((text) => text + VARIABLE);
    case 'ConditionalExpression':
      return [...here(node.consequent), ...here(node.alternate)];
    case 'TemplateLiteral': {
      const text = node.quasis.map(({ value }) => value.cooked).join(VARIABLE);
      if (text !== `etcdserver: ${VARIABLE}`) return [text];
      return here(node.expressions[0]).map((rest) => `etcdserver: ${rest}`);
    }
    case 'CallExpression': {
      const name = node.callee.type === 'Identifier' && node.callee.name;
      const texts = from(
        (other) => other.owner.name === name && other.node.type === 'ReturnStatement' && other.node.argument,
      );
      return texts.length > 0 ? texts : [VARIABLE];
    }
    case 'Identifier': {
      const index = site.owner.parameters.indexOf(node.name);
      if (index !== -1)
        return sites.flatMap((other) =>
          'callee' in other.node &&
          other.node.callee.type === 'Identifier' &&
          other.node.callee.name === site.owner.name
            ? textsOf(other.node.arguments[index], other, sites)
            : [],
        );
      return from(
        (other) =>
          (other.owner.name === '' || other.owner === site.owner) &&
          other.node.type === 'VariableDeclarator' &&
          nameOf(other.node.id) === node.name &&
          other.node.init,
      );
    }
    default:
      return /^(message|cancelReason)$/.test(nameOf(node)) ? [] : [VARIABLE];
  }
}
