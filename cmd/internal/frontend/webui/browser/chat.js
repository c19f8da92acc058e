// Language Brains: the Chat page, and a classifier on the Ask page.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { it } from 'node:test'
import { answerMs, traces } from './ask.js'
import { axe, usable } from './look.js'
import { markup } from './models.js'
import { elsewhere } from './world.js'

/** @typedef {import('playwright-core').Page} Page */

const skip = elsewhere && 'the node needs the language models of the tests'
const checked = /Checked: every product, on this machine/

/** @param {() => import('./world.js').World} world */
export function chatting(world) {
  it('chats, continues and starts over, and shows markup as text', { skip }, async () => {
    const w = world()
    const word = randomBytes(12).toString('hex')
    await w.visit({}, async (page) => {
      await w.open(page, 'ask')
      await page.click('.brains a[href="#/chat?brain=hostile"]')
      assert.match(await text(page, '.first-use'), /read the whole model once \(\d+ KB\)/)
      assert.match(await text(page, '.costs'), /\d+ KB for each token/)
      await toggle(page, 'strict', /Visible to the node.*lengths of your messages/)
      await page.locator('#message').pressSequentially(`<b>${word}`)
      await page.keyboard.press('Shift+Enter')
      await page.keyboard.press('x')
      await page.keyboard.press('Enter')
      const first = await reply(page, '128 tokens')
      assert.equal(await text(page, '.prompt'), `<b>${word}\nx`)
      assert.match(await text(page, '.verdict'), checked)
      assert.equal(await page.locator('.first-use').count(), 0)

      assert.equal(await page.locator('.reply *, .prompt *').count(), 0, 'text became elements')
      assert.equal(first.split(markup).length - 1, 128, first)
      assert(![...w.addresses].some((a) => a.includes('leak')), 'an answer loaded something')

      await page.fill('#message', 'a draft')
      await page.getByRole('button', { name: 'Continue' }).click()
      const longer = await reply(page, '256 tokens')
      assert(longer.startsWith(first) && longer.length > first.length)
      assert.equal(await page.inputValue('#message'), 'a draft')
      await page.reload()
      assert.equal(await reply(page, '256 tokens'), longer)
      await page.evaluate(axe)
      await usable(page, 'a conversation')

      await page.click('#new')
      await page.waitForSelector('.turn', { state: 'detached' })
      await toggle(page, 'local', /none after the download/)
      await page.fill('#message', 'Hello')
      await page.click('#send')
      assert((await reply(page, '512 tokens')).startsWith(markup))
      assert.match(await text(page, '.verdict'), /without a node/)
    })
    assert.deepEqual(await traces(w, word), [])
  })

  it('asks a language classifier', { skip }, async () => {
    const w = world()
    await w.visit({}, async (page) => {
      await w.open(page, 'ask?brain=distilbert')
      await page.fill('textarea', 'a joy from start to end')
      await page.click('#ask')
      await page.waitForSelector('.question .answer, .question .trouble', { timeout: answerMs })
      assert.match(await text(page, '.question'), checked)
      assert.match(await text(page, '.question .answer'), /^(negative|neutral|positive)$/)
      assert.equal(await page.locator('.question a').count(), 0, 'it links to a task')
    })
  })
}

/** @param {Page} page @param {string} selector */
const text = async (page, selector) => (await page.textContent(selector)) ?? ''

/**
 * toggle presses a switch, and waits until the page describes its effect.
 * @param {Page} page
 * @param {string} id
 * @param {RegExp} effect
 */
async function toggle(page, id, effect) {
  await page.click(`#${id}`)
  await page.locator('.costs', { hasText: effect }).waitFor()
}

/**
 * reply waits for the only answer to have a length, and returns its text.
 * @param {Page} page
 * @param {string} length
 */
async function reply(page, length) {
  const trouble = page.locator('main .trouble')
  const done = page.locator('.turn:not([data-follow]) .verdict', { hasText: length })
  await done.or(trouble).waitFor({ timeout: answerMs })
  assert.deepEqual(await trouble.allTextContents(), [])
  return text(page, '.reply')
}
