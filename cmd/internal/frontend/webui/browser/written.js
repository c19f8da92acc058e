// Questions and tables for a written Brain, whose answers state their error. Building it and
// proving its answers take too long for `make test-web`, so `make test-web-written` runs them.
// Each test continues with the answers of those before it.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { matching } from './arrays.js'
import { answered, answerMs } from './ask.js'
import { axe, usable } from './look.js'
import { World } from './world.js'

/** @typedef {import('playwright-core').Page} Page */

const loan = fileURLToPath(new URL('../../../../../examples/loan', import.meta.url))

/** The first applicant's share is 0.4003, so close to the limit that the label is open. */
const applicants = 'name,income,costs\nBartholomew Featherstonehaugh,3250,1301\nAnn,4200,1300\n'

/** The answer to the form, and the answers to a table. */
const single = '[data-ask] + * .question'
const many = '#many .question'

/** @type {World} */
let w

before(async () => {
  w = await World.start()
  await promisify(execFile)(w.binary, ['brain', 'build', loan, '--out', w.folder])
  await register()
})
after(() => w?.stop())

it('keeps a table, running or complete, beside a question', async () => {
  await w.visit({}, async (page) => {
    await w.open(page, 'ask?brain=loan')
    await page.click('#many > summary')
    const buffer = Buffer.from(applicants)
    await page.setInputFiles('#table', { name: 'loans.csv', mimeType: 'text/csv', buffer })
    await page.click('#ask-rows', { timeout: answerMs }) // Reading the table compiles the Brain.
    await page.waitForSelector(many)

    await ask(page, '3250', '1301')
    assert(await page.isVisible(many), 'the table is gone')
    await page.waitForSelector(`${many}:not([data-follow]) .rows`, { timeout: answerMs })

    await w.open(page, 'ask?brain=loan')
    assert(await page.isVisible(`${single} .answer`), 'a reload loses the answer')
    assert.match(await page.innerText('#many'), /loans\.csv[\s\S]*2 of 2 rows have an answer/)
  })
})

it('marks an open label in a table, and leaves the names their room', async () => {
  await w.visit({}, async (page) => {
    await w.open(page, 'ask?brain=loan')
    const lines = await page.getByText('Bartholomew').evaluate((e) => e.getClientRects().length)
    assert.equal(lines, 1, 'the name breaks')
    assert.deepEqual(await page.locator('.rows b + .badge').allInnerTexts(), ['uncertain'])

    await page.evaluate(axe)
    await usable(page, 'an answer and a table')
  })
})

it('marks an open label, aloud too, and offers no explanation that would fail', async () => {
  await w.visit({}, async (page) => {
    await w.open(page, 'ask?brain=loan')
    assert.match(await ask(page, '3250', '1301'), /uncertain$/)
    assert.match(await page.innerText('#say'), /uncertain\s+This answer is open/)
    assert.equal(await page.locator('#why').count(), 0)
  })
})

it('says which version has answered, and that another is now active', async () => {
  await w.visit({}, async (page) => {
    await w.open(page, 'ask?brain=loan')
    // An empty custom section makes another version that computes the same.
    await appendFile(join(w.folder, 'loan.wasm'), Buffer.from([0, 2, 1, 0x78]))
    await register('--keep-previous')

    const outdated = /Answered by version 1\.0\.0\. Another version is now the active one/
    assert.equal(await ask(page, '4200', '1300'), 'affordable')
    assert.match(await page.innerText(single), outdated)

    await w.open(page, 'ask?brain=loan')
    await page.click('.kept a')
    await page.click('.changed button')
    await page.waitForSelector('.changed', { state: 'detached' })

    await w.open(page, 'ask?brain=loan')
    assert.equal(await page.locator('.kept').count(), 0, 'the form is for the old version')
    assert.match(await page.innerText(single), outdated)
    assert.match(await page.innerText(many), outdated)
  })
})

describe('with an array', () => matching(() => w))

/** register activates the module that was built. @param {string[]} flags */
function register(...flags) {
  const args = ['brain', 'register', join(w.folder, 'loan.wasm'), '--activate', ...flags]
  return promisify(execFile)(w.binary, [...args, '--node', w.node.url, '--home', w.node.home])
}

/**
 * ask sends the form, and returns the label of the answer.
 * @param {Page} page
 * @param {string} income
 * @param {string} costs
 */
async function ask(page, income, costs) {
  await page.fill('#f0', income)
  await page.fill('#f1', costs)
  await page.click('#ask')
  await page.waitForSelector(`${single} [data-send^=DELETE]`)
  await page.waitForSelector(`${single}:not([data-follow])`, { timeout: answerMs })
  return answered(page)
}
