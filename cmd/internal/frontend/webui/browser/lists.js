// Looking up keys in a sealed list: one in the form, and those of a table.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { promisify } from 'node:util'
import { axe, usable } from './look.js'
import { elsewhere } from './world.js'

/** @typedef {import('./world.js').World} World */

/** publishWatch publishes the list "watch" as the node's admin. @param {World} w */
export async function publishWatch(w) {
  await writeFile(join(w.folder, 'watch.csv'), 'name,reason\nAcme Trading,"fraud, 2024"\n')
  const run = (/** @type {string[]} */ ...args) =>
    promisify(execFile)(w.binary, [...args, '--home', w.node.home, '--node', w.node.url], {
      cwd: w.folder,
    })
  await run('list', 'build', 'watch.csv', '--key', 'name=name', '--value', 'reason')
  await run('seal', 'publish', 'watch.list', '--allow', 'anybody=100')
}

/** screenTable screens three customers, one of them without a name. @param {import('playwright-core').Page} page */
export async function screenTable(page) {
  const buffer = Buffer.from('account,firm\n1001,Tamarind Bakery\n1002,"Trading, ACME"\n1003,\n')
  await page.click('#many > summary')
  await page.setInputFiles('#table', { name: 'customers.csv', mimeType: 'text/csv', buffer })
  await page.selectOption('#column-0', 'firm')
  await page.click('#ask-rows')
  await page.waitForSelector('#many .rows')
}

/** @param {() => World} world */
export function listing(world) {
  it('looks up a key and screens a table', { skip: Boolean(elsewhere) }, async () => {
    const w = world()
    await publishWatch(w)
    await w.visit({ expect: /422/ }, async (page) => {
      await w.open(page, 'ask?brain=watch')
      await page.fill('#key-0', 'Trading, ACME')
      await page.keyboard.press('Enter')
      assert.match((await page.textContent('.listing')) ?? '', /^Listed.*fraud, 2024/)
      await screenTable(page)
      const shown = await page.locator('.rows .status').allTextContents()
      assert.deepEqual(shown, ['Not asked', 'Listed', 'Not listed'])
      await page.evaluate(axe)
      await usable(page, 'a screened table')
    })
  })
}
