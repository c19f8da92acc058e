// Takes pictures of every page: `make web-pictures` puts them into bin/pictures.
import { join } from 'node:path'
import { entries } from './look.js'
import { desktop, phone, World } from './world.js'

const folder = process.argv[2] ?? 'pictures'
const world = await World.start()
try {
  for (const [width, size] of Object.entries({ desktop, phone })) {
    for (const colorScheme of /** @type {const} */ (['light', 'dark'])) {
      for (const locale of ['en', 'ja']) {
        await world.visit({ ...size, colorScheme, locale }, async (page) => {
          await world.open(page, '')
          for (const view of await entries(page)) {
            await world.open(page, view)
            const path = join(folder, `${view}-${width}-${colorScheme}-${locale}.png`)
            await page.screenshot({ path, fullPage: true })
          }
        })
      }
    }
  }
} finally {
  await world.stop()
}
