// Every relative link in a Markdown page must point to an existing file, and to an existing heading if it names one.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../harness/process.ts';

/** Other top-level directories may hold a user's data or build output. */
const SOURCE_DIRECTORIES = new Set(['bench', 'deploy', 'docs', 'examples', 'packages', 'scripts', 'test']);
const GENERATED_DIRECTORY = /^(\..*|node_modules|dist)$/;
/** Inline links and images, reference definitions, and HTML attributes. */
const LINK = /(?:\]\(|^\[[^\]^]+\]: +|\b(?:src|href)=")([^\s)"]+)/gm;

function pagesIn(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) return path.endsWith('.md') ? [path] : [];
    const isSource =
      directory === projectRoot ? SOURCE_DIRECTORIES.has(entry.name) : !GENERATED_DIRECTORY.test(entry.name);
    return isSource ? pagesIn(path) : [];
  });
}

function withoutCodeBlocks(page: string): string {
  return readFileSync(page, 'utf8').replace(/^ *```.*?^ *```/gms, '');
}

/** The anchors that GitHub derives from the headings. */
function anchorsOf(page: string): string[] {
  return [...withoutCodeBlocks(page).matchAll(/^#+ (.+)/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function relativeLinksOf(page: string): string[] {
  const prose = withoutCodeBlocks(page).replace(/`[^`\n]*`/g, '');
  return [...prose.matchAll(LINK)].map(([, link = '']) => link).filter((link) => !URL.canParse(link));
}

function resolves(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#').map(decodeURIComponent);
  const target = path === '' ? page : join(dirname(page), path);
  if (!existsSync(target)) return false;
  return anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor);
}

test('no page skips the question of etcdutl recover, which says whether other members lose their writes', () => {
  const skips = (page: string): boolean =>
    /etcdutl recover [^`\n]*--yes/.test(readFileSync(page, 'utf8').replaceAll('\\\n', ''));
  assert.deepEqual(pagesIn(join(projectRoot, 'docs')).filter(skips), []);
});

test('all relative Markdown links resolve', () => {
  const links = pagesIn(projectRoot).flatMap((page) => relativeLinksOf(page).map((link) => ({ page, link })));
  assert.ok(links.length > 0, 'the pages have links');
  const broken = links.filter(({ page, link }) => !resolves(page, link));
  assert.deepEqual(
    broken.map(({ page, link }) => `${relative(projectRoot, page)}: ${link}`),
    [],
  );
});

test('the npm package has every file to which its manual links', () => {
  const { files } = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8'));
  // npm adds these by itself.
  const shipped = new Set([...files, 'README.md', 'LICENSE']);
  const isShipped = (path: string): boolean => shipped.has(relative(projectRoot, path).split(/[\\/#]/)[0]);
  const dead = pagesIn(join(projectRoot, 'docs')).flatMap((page) =>
    relativeLinksOf(page).filter((link) => !isShipped(join(dirname(page), link))),
  );
  assert.deepEqual(dead, []);
});

test('the headings that the messages of doctor name exist', () => {
  for (const [page, heading] of [
    ['AUTH.md', 'The v2 API'],
    ['MIGRATION.md', 'If members differ'],
    ['TRIAL.md', 'Read the verdict'],
  ] as const)
    assert.match(readFileSync(join(projectRoot, 'docs', page), 'utf8'), new RegExp(`^#+ .*${heading}$`, 'm'));
});
