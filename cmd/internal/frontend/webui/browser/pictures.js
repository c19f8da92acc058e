// Takes pictures of every page: `make web-pictures` puts them into bin/pictures.
import { join } from 'node:path'
import { openExample, readConversation } from './conversation.js'
import { publishWatch, screenTable } from './lists.js'
import { entries } from './look.js'
import { askExample, askLibrary, askTable, asNewcomer, makeLibrary } from './newcomer.js'
import { sell } from './selling.js'
import { desktop, phone, settled, World } from './world.js'

/**
 * @typedef {import('playwright-core').Page} Page
 * @typedef {import('./newcomer.js').Look} Look
 */

const folder = process.argv[2] ?? 'pictures'
const world = await World.start()
try {
  await publishWatch(world)
  for (const [width, size] of Object.entries({ desktop, phone })) {
    for (const locale of ['en', 'ja']) {
      /** @param {Page} page @param {string} view */
      const shoot = async (page, view) => {
        for (const colorScheme of /** @type {const} */ (['dark', 'light'])) {
          await page.emulateMedia({ colorScheme })
          const path = join(folder, `${view}-${width}-${colorScheme}-${locale}.png`)
          await page.screenshot({ path, fullPage: true })
        }
      }
      await sell(world, { ...size, locale }, shoot, `sale-${width}-${locale}`)
      await asNewcomer(world, { ...size, locale }, async (page) => {
        /** @type {Look} */
        const look = (view) => shoot(page, view)
        await askExample(page, look)
        await askTable(page, look)
        await makeLibrary(world, page, `handbook-${width}-${locale}`, look)
        await askLibrary(page, look)
        await open(page, 'home')
        await openExample(page)
        await readConversation(page)
        await look('conversation')
        await open(page, 'ask?brain=watch')
        await screenTable(page)
        await look('list')
        for (const view of await entries(page)) {
          await open(page, view)
          await look(view)
        }
      })
    }
  }
} finally {
  await world.stop()
}

/** @param {Page} page @param {string} view */
async function open(page, view) {
  await page.goto(new URL(`#/${view}`, page.url()).href)
  await page.reload()
  await settled(page)
}
