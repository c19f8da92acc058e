// Asking questions, as people with a mouse, with a keyboard alone and with a screen reader do.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'

/**
 * @typedef {import('./world.js').World} World
 * @typedef {import('playwright-core').Page} Page
 */

/** How long an answer may take, with its proof, on a busy machine. */
export const answerMs = 180_000

/** @param {() => World} world */
export function asking(world) {
  it('answers with the keyboard alone, aloud, and keeps the question to itself', async () => {
    const w = world()
    const word = randomBytes(12).toString('hex')
    await w.visit({}, async (page) => {
      await w.open(page, 'ask?brain=sentiment')
      await tabTo(page, 'textarea')
      await page.keyboard.type(`a dull, lifeless film without one good idea ${word}`)
      await tabTo(page, '#ask')
      await page.keyboard.press('Enter')
      const answer = await answered(page)
      assert.match(answer, /unfavou?rable|negative/i)
      assert((await page.textContent('[role=status]'))?.includes(answer), 'the answer is not said')
    })
    // The Brain's name stands in an address and in files, so a search for it must find it there.
    assert.deepEqual(await traces(w, word), [])
    const seen = await traces(w, 'sentiment')
    assert(seen.includes('an address') && seen.length > 1, `the search finds nothing: ${seen}`)
  })

  it('reads a drawing', async () => {
    const w = world()
    await w.visit({}, async (page) => {
      await w.open(page, 'ask?brain=digits')
      await drawSeven(page)
      await page.click('#ask')
      assert.match(await answered(page), /7/)
    })
  })

  it('reads a dropped file without its byte order mark, and stops a question', async () => {
    const w = world()
    await w.visit({}, async (page) => {
      await w.open(page, 'ask?brain=sentiment-large')
      await drop(page, 'textarea', '\ufeffa joy from start to end')
      await page.waitForFunction(() => document.querySelector('textarea')?.value)
      assert.equal(await page.inputValue('textarea'), 'a joy from start to end')
      await (await send(page)).click()
      await page.waitForSelector('.question .trouble', { timeout: answerMs })
      assert.equal(await page.locator('.question .answer').count(), 0, 'there is an answer')
      await send(page)
      assert.match(await answered(page), /favou?rable|positive/i)
    })
  })

  it('marks a wrong value, and sends nothing; finds a question again after a reload', async () => {
    const w = world()
    await w.visit({ expect: /422/ }, async (page) => {
      await w.open(page, 'ask?brain=medical')
      const age = await heart(page)
      const old = await age.inputValue()
      await age.fill('400')
      await page.click('#ask')
      await page.waitForSelector('[aria-invalid=true]')
      assert.equal(await age.getAttribute('aria-invalid'), 'true')
      assert(await age.evaluate((field) => field === document.activeElement), 'it has no focus')
      await w.open(page, 'tasks')
      const tasks = page.getByRole('link', { name: 'medical' })
      assert.equal(await tasks.count(), 0, 'a wrong value was sent')

      await w.open(page, 'ask?brain=medical')
      await heart(page)
      assert.equal(await age.inputValue(), old)

      // This Brain's proofs take a sixth of the time.
      await w.open(page, 'ask?brain=sentiment')
      await page.fill('textarea', 'a joy from start to end')
      await page.click('#ask')
      await page.waitForSelector('.question')
      await page.reload()
      assert((await answered(page)).length > 0)
      await w.open(page, 'tasks')
      assert((await page.getByRole('link', { name: 'sentiment' }).count()) > 0)
    })
  })
}

/** heart fills in the example of a heart exam, and returns the field for the age. @param {Page} page */
async function heart(page) {
  await page.getByLabel('Exam').selectOption({ label: 'heart exam' })
  const age = page.getByLabel(/^Age/)
  await age.waitFor()
  await page.click('#example')
  await page.waitForFunction(() =>
    document.querySelector('fieldset input')?.matches('[value]:not([value=""])'),
  )
  return age
}

/** send sends the form, and returns the button that stops the question. @param {Page} page */
export async function send(page) {
  await page.click('#ask')
  const stop = page.locator('.question [data-send^=DELETE]')
  await stop.waitFor()
  return stop
}

/** answered waits for the answer and its proof. @param {Page} page */
export async function answered(page) {
  await page.waitForSelector('.question .answer, .question .trouble', { timeout: answerMs })
  const trouble = page.locator('.question .trouble')
  assert.equal(await trouble.count(), 0, (await trouble.allTextContents()).join())
  assert.match((await page.textContent('.proof')) ?? '', /Computed as promised/)
  return (await page.textContent('.question .answer')) ?? ''
}

/**
 * tabTo presses Tab until an element has the focus.
 * @param {Page} page
 * @param {string} selector
 */
async function tabTo(page, selector) {
  for (let i = 0; i < 60; i++) {
    await page.keyboard.press('Tab')
    if (await page.evaluate((s) => document.activeElement?.matches(s), selector)) return
  }
  assert.fail(`the keyboard does not reach ${selector}`)
}

/** drawSeven draws a 7 with the mouse. @param {Page} page */
async function drawSeven(page) {
  await page.locator('canvas').scrollIntoViewIfNeeded()
  const box = await page.locator('canvas').boundingBox()
  assert(box, 'there is nothing to draw on')
  /** @type {(x: number, y: number) => [number, number]} */
  const at = (x, y) => [box.x + x * box.width, box.y + y * box.height]
  await page.mouse.move(...at(0.28, 0.25))
  await page.mouse.down()
  await page.mouse.move(...at(0.7, 0.25), { steps: 8 })
  await page.mouse.move(...at(0.45, 0.8), { steps: 8 })
  await page.mouse.up()
  // The browser makes the picture a moment later.
  await page.waitForFunction(
    () =>
      /** @type {HTMLInputElement} */ (document.querySelector('input[type=file]')).files?.length,
  )
}

/**
 * drop drops a text file on an element.
 * @param {Page} page
 * @param {string} selector
 * @param {string} text
 */
async function drop(page, selector, text) {
  const dataTransfer = await page.evaluateHandle((content) => {
    const held = new DataTransfer()
    held.items.add(new File([content], 'review.txt', { type: 'text/plain' }))
    return held
  }, text)
  await page.dispatchEvent(selector, 'drop', { dataTransfer })
}

/**
 * traces tells where a text of a question is left: in addresses, in what programs wrote, in files.
 * @param {World} w
 * @param {string} text
 */
export async function traces(w, text) {
  const found = []
  if ([...w.addresses].some((a) => decodeURIComponent(a).includes(text))) found.push('an address')
  if (w.page.output().includes(text)) found.push('what the page wrote')
  if (w.node?.output().includes(text)) found.push('what the node wrote')
  for (const entry of await readdir(w.folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && (await readFile(path).catch(() => '')).includes(text)) found.push(path)
  }
  return found
}
