// A sale: the buyer scores a table on its page, and the vendor sees the usage on its own.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { promisify } from 'node:util'
import { axe, usable } from './look.js'
import { links, startPage, startVendor } from './programs.js'
import { settled } from './world.js'

/**
 * @typedef {import('./world.js').World} World
 * @typedef {import('playwright-core').Page} Page
 * @typedef {(page: Page, view: string) => Promise<void>} Look
 */

const wine = join(import.meta.dirname, '../../../author/importer/testdata/trained/wine')

/**
 * sell publishes a model of 13 inputs, sells 60 of a table's 89 rows, and checks both pages.
 * @param {World} w
 * @param {import('./world.js').Options} options
 * @param {Look} look
 * @param {string} [name] distinguishes the directories of several sales
 */
export async function sell(w, options, look, name = 'sale') {
  const node = await startVendor(w.binary, w.folder, name)
  const run = async (/** @type {string} */ user, /** @type {string[]} */ ...args) => {
    const flags = ['--home', join(w.folder, user), '--node', node.url]
    return (await promisify(execFile)(w.binary, [...args, ...flags], { cwd: w.folder })).stdout
  }
  /** @param {string} user @param {(page: Page) => Promise<void>} use */
  const visit = async (user, use) => {
    const at = await startPage(w.binary, w.folder, node.url, user)
    try {
      await w.visit({ ...options, fresh: true, at }, async (page) => {
        page.setDefaultTimeout(120_000)
        await page.goto(links(at)[1])
        await settled(page)
        await use(page)
      })
    } finally {
      await at.stop()
    }
  }
  try {
    const buyer = (await run(`${name}-buyer`, 'role', 'whoami')).trim()
    const source = [join(wine, 'model.onnx'), '--data', join(wine, 'rows.csv')]
    await run(name, 'brain', 'import', ...source, '--name=wine', '--version=2027-01', '--sealed')
    await run(name, 'seal', 'publish', 'wine.wasm', '--price=0.01')
    await run(name, 'seal', 'sell', 'wine', buyer, '60', '--allow-copy')
    await visit(`${name}-buyer`, (page) => buy(page, look))
    await visit(name, async (page) => {
      await open(page, 'brains?brain=wine', '.usage')
      const cells = await page.locator('.usage tbody tr > *').allTextContents()
      assert.deepEqual(cells, [buyer, '60', '60', '0.54'])
      await look(page, 'seal-author')
    })
  } finally {
    await node.stop()
  }
}

/** @param {Page} page @param {Look} look */
async function buy(page, look) {
  await open(page, 'brains?brain=wine', 'main dl')
  assert.match((await page.textContent('main dl')) ?? '', /0\.01.*60.*2027-01/s)
  assert.equal(await page.locator('.usage').count(), 0)
  await look(page, 'seal')

  await open(page, 'ask?brain=wine', '#template')
  const top = async (/** @type {string} */ selector) =>
    (await page.locator(selector).boundingBox())?.y ?? Number.NaN
  assert((await top('#many')) < (await top('form[data-ask]')), 'the upload is not first')
  const saved = page.waitForEvent('download')
  await page.click('#template')
  const header = await readFile(await (await saved).path(), 'utf8')
  assert.equal(header.trim().split(',').length, 13)
  await look(page, 'seal-ask')

  await page.setInputFiles('#table', join(wine, 'rows.csv'))
  assert.match((await page.textContent('#many .caution')) ?? '', /60/)
  assert.match((await page.textContent('#ask-rows')) ?? '', /0\.6\b/)
  await look(page, 'seal-table')
  await page.click('#ask-rows')
  await page.waitForSelector('.histogram')
  const heads = await page.locator('.rows th.number').allTextContents()
  assert.deepEqual(heads.toSorted(), ['first', 'second', 'third'])
  const bars = await page.locator('.histogram title').allTextContents()
  const rows = bars.reduce((sum, text) => sum + Number(text.split(': ')[1]), 0)
  assert.equal(rows, 60)
  await look(page, 'seal-scores')
}

/** @param {Page} page @param {string} view @param {string} selector of an element in the view */
async function open(page, view, selector) {
  await page.goto(new URL(`#/${view}`, page.url()).href)
  await page.waitForSelector(selector)
}

/** @param {() => World} world */
export function selling(world) {
  it('shows a buyer its terms and scores, and a vendor its clients', () =>
    sell(world(), {}, async (page, view) => {
      await page.evaluate(axe)
      await usable(page, view)
    }))
}
