// Reading the emotions of a conversation that is pasted or dropped.
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { answerMs } from './ask.js'
import { axe, usable } from './look.js'
import { elsewhere, phone } from './world.js'

/**
 * @typedef {import('./world.js').World} World
 * @typedef {import('playwright-core').Page} Page
 */

const chat = `1/2/27, 9:41 - Ann: Thank you, I love it!
<img src=x onerror=alert(1)>
1/2/27, 9:42 - <b>Ben: <Media omitted>
1/2/27, 9:43 - <b>Ben: I am scared.
1/2/27, 9:44 - Ann: I am so sad.`

/** @param {() => World} world */
export function conversing(world) {
  const skip = elsewhere && 'it needs the shipped Brains'
  it('draws a pasted conversation, and reads a dropped one', { skip }, async () => {
    const w = world()
    await w.visit({ ...phone, expect: /422/ }, async (page) => {
      page.setDefaultTimeout(answerMs)
      await w.open(page, 'home')
      await page.evaluate(axe)
      await openExample(page)

      await page.fill('#pasted', 'no speakers here')
      await page.click('#read-conversation')
      assert.match((await page.textContent('#many .problem')) ?? '', /No messages were found/)

      await page.fill('#pasted', chat)
      await readConversation(page)
      assert.deepEqual(await lanes(page), [
        { speaker: 'Ann', counts: 'joy 1 sadness 1', bars: ['0 tone-4', '3 tone-5'] },
        { speaker: '<b>Ben', counts: 'fear 1 not scored 1', bars: ['1 tone-none', '2 tone-3'] },
      ])
      assert.match((await page.textContent('.utterances li')) ?? '', /<img src=x/)
      await usable(page, 'conversation')

      await page.evaluate(() => {
        const dataTransfer = new DataTransfer()
        dataTransfer.items.add(new File(['who,text\nCy,I hate this!\n'], 'chat.csv'))
        const drop = new DragEvent('drop', { bubbles: true, cancelable: true, dataTransfer })
        document.querySelector('#pasted')?.dispatchEvent(drop)
      })
      await page.click('#ask-rows')
      await page.waitForSelector('.question:not([data-follow]) .lanes')
      assert.deepEqual(await lanes(page), [
        { speaker: 'Cy', counts: 'anger 1', bars: ['0 tone-1'] },
      ])
    })
  })
}

/** openExample follows the offer on the first page. @param {Page} page */
export async function openExample(page) {
  // The offer appears only if its Brain's description arrives within a second.
  while (!(await page.locator('#home-conversation').count())) {
    await page.click('#bar [aria-pressed=true]')
    await page.waitForSelector('main:not([aria-busy]) .kind')
  }
  await page.click('#home-conversation a')
  assert.match(await page.inputValue('#pasted'), /^Guest: /)
}

/** readConversation sends the text in the form, and waits for its drawing. @param {Page} page */
export async function readConversation(page) {
  await page.click('#read-conversation')
  await page.waitForSelector('.question:not([data-follow]) .lanes')
}

/** lanes returns each speaker's counts and visible bars. @param {Page} page */
function lanes(page) {
  return page.locator('.lane').evaluateAll((all) =>
    all.map((lane) => ({
      speaker: lane.querySelector('b')?.textContent,
      counts: lane.querySelector('p')?.textContent?.trim(),
      bars: [...lane.querySelectorAll('rect')]
        .filter((bar) => bar.getBoundingClientRect().height > 0)
        .map((bar) => `${Math.floor(bar.x.baseVal.value)} ${bar.classList}`),
    })),
  )
}
