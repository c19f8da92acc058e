// The examples of docs/score/javascript.md and docs/reference/javascript.md, as they are written
// there.

import assert from 'node:assert/strict'
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { type Block, guide, localNode, root, slowOnly, write } from './project.js'
import { run } from './system.js'

/** The examples that start a node run last, on the data of the node that has ended. */
export function startsNode({ code }: Block): boolean {
  return /cerberus dev|LocalNode/.test(code)
}

/** Runs an example, and compares its output with the guide's. */
export async function runBlock(block: Block): Promise<void> {
  if (block.language === 'sh') {
    await run('bash', ['-ec', block.code])
    return
  }
  const output = await run('node', [`example${guide.indexOf(block)}.mjs`])
  if (block.output === undefined) assert.notEqual(output, '')
  else assert.equal(output, block.output)
}

test('the examples type-check against the installed package', async () => {
  assert.deepEqual(new Set(guide.map(({ language }) => language)), new Set(['sh', 'ts']))
  const files = guide.flatMap(({ language, code }, index) =>
    language === 'ts' ? [write(`example${index}.mts`, code)] : [],
  )
  const common = `import { Client } from '@cerberus-host/client'
    // @ts-expect-error: amounts are strings.
    export const open = () => Client.open({ budget: 2 })`
  const modules = join(root, 'js/node_modules')
  await run(join(modules, '.bin/tsc'), [
    ...['--strict', '--target', 'es2022', '--lib', 'es2022', '--module', 'nodenext'],
    ...['--types', 'node', '--typeRoots', join(modules, '@types')],
    write('common.cts', common),
    ...files,
  ])
})

describe('the guide', { concurrency: true, ...slowOnly }, () => {
  const trained = join(root, 'cmd/internal/author/importer/testdata/trained')
  cpSync(join(trained, 'petal'), '.', { recursive: true })
  cpSync(join(trained, 'iris'), 'sample', { recursive: true })
  mkdirSync('handbook')
  write('handbook/travel.md', '# Travel\n\nYour team lead approves travel before you book it.\n')
  write('handbook/kitchen.md', '# Kitchen\n\nThe dishwasher runs every evening at six.\n')
  const blocks = guide.filter((block) => !startsNode(block))
  const runSection = async (heading: string) => {
    await localNode
    for (const block of blocks) if (block.heading === heading) await runBlock(block)
  }
  // "Ask" compiles two Brains. Another question to them at the same time would repeat that work.
  let asked: Promise<void> | undefined
  const ask = () => {
    asked ??= runSection('Ask')
    return asked
  }
  for (const heading of new Set(blocks.map((block) => block.heading))) {
    test(heading, async () => {
      const asks = blocks.some((block) => block.heading === heading && block.code.includes('.ask('))
      if (asks) await ask()
      if (heading !== 'Ask') await runSection(heading)
    })
  }
})
