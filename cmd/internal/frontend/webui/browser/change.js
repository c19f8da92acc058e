// What happens when the cluster or the program changes under an open page. These tests come after the
// others and one by one, because they stop what the others use.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { it } from 'node:test'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { answered, answerMs, send } from './ask.js'
import { links, startNode, startPage } from './programs.js'
import { elsewhere, settled } from './world.js'

const run = promisify(execFile)
/** Why some tests are left out. */
const skip = elsewhere && 'it needs a node of its own'
/** The Brain that changes: questions to it take the least work. */
const sentiment = new URL('../../../../../plugins/sentiment/', import.meta.url)

/** @param {() => import('./world.js').World} world */
export function changing(world) {
  it('gives neither the key nor a question to another program on its port', async (t) => {
    const w = world()
    const at = await startPage(w.binary, w.folder, elsewhere ?? w.node.url, 'other')
    await w.visit({ fresh: true, at, expect: /./ }, async (page) => {
      // A poll of the bar would notice the end first and remove the button. So the program stops only
      // after the polls in progress, and later ones wait for the click.
      const clicks = new EventTarget()
      const clicked = once(clicks, 'click')
      /** @type {Promise<unknown>[]} */
      const polls = []
      let stopping = false
      await page.route(/\/(prove|view\/bar)$/, async (route) => {
        const request = route.request()
        if (stopping && !request.url().endsWith('/prove')) return
        if (stopping) await clicked
        else polls.push(request.response().then((response) => response?.finished()))
        await route.continue()
      })

      await page.goto(links(at)[1])
      await settled(page)
      await page.goto(`${at.url}/#/ask?brain=sentiment`)
      // The home view has a question form too. A stop while the next view loads would remove the button.
      await page.locator('.home').waitFor({ state: 'detached' })
      await page.fill('textarea', 'a secret')
      const { key } = JSON.parse(await page.evaluate(() => localStorage.getItem('browser') ?? ''))
      stopping = true
      await Promise.allSettled(polls)
      await at.stop()
      let heard = ''
      const other = createServer(async (request, answer) => {
        heard += request.url + JSON.stringify(request.headers)
        for await (const chunk of request) heard += chunk
        answer.end('{"proof":""}')
      }).listen(Number(new URL(at.url).port), '127.0.0.1')
      t.after(() => other.close())
      await once(other, 'listening')
      await page.click('#ask')
      clicks.dispatchEvent(new Event('click'))
      await page.getByRole('heading', { name: /has ended/ }).waitFor()
      assert(heard.includes('/prove'), 'the page asked nothing')
      assert(!heard.includes(key) && !heard.includes('secret'), heard)
    })
  })

  it('asks before it goes on with a changed Brain', { skip }, async () => {
    const w = world()
    await w.visit({}, async (page) => {
      const ask = async () => {
        await w.open(page, 'ask?brain=sentiment')
        await page.fill('textarea', 'a joy from start to end')
        await send(page)
        assert.match(await answered(page), /favou?rable|positive/i)
      }
      await ask()
      await change(w)
      await page.click('#ask')
      const accept = page.locator('.question [data-send^="POST /ask/again"]')
      await accept.waitFor({ timeout: answerMs })
      assert.equal(await page.locator('.question .answer').count(), 0, 'it asked already')
      await accept.click()
      await page.getByText('You accepted the Brain').waitFor()
      await ask()
    })
  })

  it('says that no node answers, and recovers', { skip }, async () => {
    const w = world()
    await w.visit({}, async (page) => {
      await w.open(page, 'ask?brain=sentiment')
      await w.node.stop()
      await page.fill('textarea', 'a joy from start to end')
      await page.click('#ask')
      await page.waitForSelector('main .trouble', { timeout: answerMs })
      assert.equal(await page.locator('.answer').count(), 0, 'there is an answer without a node')
      w.node = await startNode(w.binary, w.folder, [], new URL(w.node.url).host)
      await w.open(page, 'ask?brain=sentiment')
      await page.fill('textarea', 'a joy from start to end')
      await send(page)
      assert.match(await answered(page), /favou?rable|positive/i)
    })
  })
}

/**
 * change gives the Brain another version. It is the same module with an empty section of its
 * own, so it computes the same under another digest.
 * @param {import('./world.js').World} w
 */
async function change(w) {
  const module = gunzipSync(await readFile(new URL('module.wasm.gz', sentiment)))
  const changed = join(w.folder, 'sentiment.wasm')
  await writeFile(changed, Buffer.concat([module, Buffer.from([0, 2, 1, 0x78])]))
  const model = new URL('model.bin', sentiment).pathname
  const as = ['--node', w.node.url, '--home', w.node.home]
  // The slot depends on whether `make build` has put Brains beside the binary.
  const listed = await run(w.binary, ['brain', 'list', '--json', ...as])
  /** @type {{ brain: number, name: string }[]} */
  const brains = JSON.parse(listed.stdout)
  const slot = String(brains.find((b) => b.name === 'sentiment')?.brain)
  const to = ['--brain', slot, '--model', model, '--activate', '--withdraw-previous']
  await run(w.binary, ['brain', 'register', changed, ...to, ...as])
}
