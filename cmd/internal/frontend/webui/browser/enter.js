// How a browser is let in, and what other pages get.
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { settled } from './world.js'

/** @param {() => import('./world.js').World} world */
export function entering(world) {
  it('lets one browser in for each link, and takes the code out of the address', async () => {
    const w = world()
    const [link] = await w.invitation()
    await w.visit({ fresh: true }, async (page) => {
      await page.goto(link)
      await settled(page)
      assert.equal(await page.locator('main .kind').count(), 4, 'the first page is not shown')
      assert(!page.url().includes('code'), page.url())
      await page.goBack().catch(() => null)
      assert(!page.url().includes('code'), `a step back shows ${page.url()}`)
    })
    await w.visit({ fresh: true, expect: /401/ }, async (page) => {
      await page.goto(link)
      await settled(page)
      assert.equal(await page.locator('main .kind').count(), 0, 'the link worked twice')
      assert.match((await page.textContent('main')) ?? '', /newest link/)
    })
  })
}
