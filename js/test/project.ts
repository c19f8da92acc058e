// An empty project outside the checkout, in which the guide's first commands install the packages.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { CerberusError, LocalNode } from '../src/index.js'
import { run } from './system.js'

/** The checkout. The compiled tests are in bin/node-test/test. */
export const root = resolve(__dirname, '../../..')
export const packages = resolve(process.argv[2] ?? 'dist')
/** Whether to prove results, and to run the tests that compile more Brains or restart the node. */
export const slow = process.argv[3] === 'slow'
export const slowOnly = { skip: !slow && 'make test-node SLOW=1 runs this' }
export const scratch = mkdtempSync(join(tmpdir(), 'cerberus-node-'))
export const project = join(scratch, 'project')
export const home = join(project, '.cerberus')
export const dataDir = join(home, 'node')

/** A fenced block of the guide, and the output that the guide shows for it. */
export interface Block {
  heading: string
  language: string
  code: string
  output: string | undefined
}

function readPage(page: string): Block[] {
  const text = readFileSync(join(root, page), 'utf8')
  const fences = /^## ([^\n]+)$|^```(\w+)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?/gms
  const blocks: Block[] = []
  let heading = ''
  for (const [, title, language = '', code = '', output] of text.matchAll(fences)) {
    if (title) heading = title
    else blocks.push({ heading, language, code, output })
  }
  return blocks
}

const pagePaths = ['docs/score/javascript.md', 'docs/reference/javascript.md']
const [install, ...rest] = pagePaths.flatMap(readPage)
assert.ok(install)
/** The blocks of the guide after the installation, and those of its reference page. */
export const guide = rest

// Every process inherits a home of its own, an empty npm cache, and no default node.
for (const name of Object.keys(process.env)) {
  if (name.startsWith('CERBERUS_')) delete process.env[name]
}
Object.assign(process.env, {
  CERBERUS_HOME: home,
  CERBERUS_NODE: 'invalid://',
  TMPDIR: scratch,
  npm_config_cache: join(scratch, 'npm'),
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
})
mkdirSync(project)
mkdirSync(join(scratch, 'cerberus'))
symlinkSync(packages, join(scratch, 'cerberus/dist'))
process.chdir(project)
export const installed = execFileSync(
  'bash',
  ['-ec', install.code.replace('linux-x64', `linux-${process.arch}`)],
  { encoding: 'utf8' },
)

/** The installed package. */
export const cerberus: typeof import('../src/index.js') = createRequire(join(project, 'index.js'))(
  '@cerberus-host/client',
)

/** Runs the installed program, and returns its output. */
export function command(...args: string[]): Promise<string> {
  return run(cerberus.programPath(), args)
}

/** Writes a file in the project, and returns its path. */
export function write(name: string, text: string): string {
  writeFileSync(join(project, name), text, { mode: 0o755 })
  return join(project, name)
}

/** Returns the error of a call, which must have the class and the code. */
export async function failure(
  call: Promise<unknown>,
  kind: typeof CerberusError,
  code: string,
): Promise<CerberusError> {
  const error = await call.then(
    () => assert.fail('the call succeeded'),
    (error: unknown) => error,
  )
  assert.ok(error instanceof cerberus.CerberusError, String(error))
  assert.deepEqual(
    [error.constructor, error.name, error.code],
    [kind, kind.name, code],
    error.message,
  )
  return error
}

/** The name of the guide's language model, under which the tests import a tiny random one. */
export const chatModel = 'smollm2'

async function startNode(): Promise<LocalNode> {
  const tiny = join(root, 'cmd/internal/language/convert/testdata/llama')
  await command('brain', 'import', tiny, '--name', chatModel)
  const models = [`${chatModel}.wasm`]
  const node = await cerberus.LocalNode.start({ home, dataDir, models, proofs: slow })
  process.env.CERBERUS_NODE = node.url
  return node
}

/** The node of all tests. It starts while those that need none run. */
export const localNode = startNode()
localNode.catch(() => {}) // The tests that await it report the error.

/** Values that are neither a text nor a number, and that JSON would change or drop. */
export const opaqueValues: unknown[] = [
  ...[new Date(0), new Date(Number.NaN), { toJSON: () => new Date(0).toJSON() }],
  ...[Number.NaN, Object(Number.NaN), Number.POSITIVE_INFINITY, Symbol('1970'), () => 1970],
  ...[[1970], new Set([1970]), Buffer.from('1970'), new ArrayBuffer(1), /1970/],
  ...[new Error('1970'), Promise.resolve(1970)],
]
