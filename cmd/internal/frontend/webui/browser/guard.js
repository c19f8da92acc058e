// The security rules that only a browser can show. Each test sees the same thing happen without the
// rule: `unguarded` takes the page's policy away.
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { until } from './programs.js'
import { serve } from './serve.js'
import { elsewhere } from './world.js'

/**
 * @typedef {import('./world.js').World} World
 * @typedef {import('playwright-core').Page} Page
 */

/** @param {() => World} world */
export function guarding(world) {
  it('runs no injected script, and lets nothing injected out', async (t) => {
    const w = world()
    const other = await serve(t)
    const injected = `<h1>Injected</h1>
      <img src="/nothing" alt="" onerror="document.documentElement.dataset.ran = 'yes'">
      <img src="${other.url}/picture" alt=""><iframe src="${other.url}/frame" title="frame"></iframe>
      <form id="out" action="${other.url}/form"><input name="secret" value="1"></form>`
    /** @param {Page} page */
    const inject = async (page) => {
      const fulfil = { contentType: 'text/html', body: injected }
      await page.route('**/view/ask*', (route) => route.fulfill(fulfil))
      await w.open(page, 'ask')
    }
    const submit = () => /** @type {HTMLFormElement} */ (document.getElementById('out')).submit()
    await w.visit({ expect: /Content Security Policy|404/, leaves: true }, async (page) => {
      await page.addInitScript(() => {
        const refused = Object.assign(globalThis, { refused: new Set() }).refused
        addEventListener('securitypolicyviolation', (e) => refused.add(e.effectiveDirective))
      })
      await inject(page)
      await page.evaluate(submit)
      await page.waitForFunction(() => /** @type {any} */ (globalThis).refused.size === 4)
      const refused = await page.evaluate(() => [.../** @type {any} */ (globalThis).refused].sort())
      assert.deepEqual(refused, ['form-action', 'frame-src', 'img-src', 'script-src-attr'])
      assert.deepEqual(other.asked, [], 'the page sent something elsewhere')
    })
    // Chromium does not know that what a test has changed came from this machine.
    const permissions = ['local-network-access']
    await w.visit({ expect: /./, leaves: true, permissions }, async (page) => {
      await unguarded(page)
      await inject(page)
      await page.waitForSelector('html[data-ran]')
      await until('a picture and a frame', () => other.asked.length === 2)
      await page.evaluate(submit)
      await page.waitForURL(/secret/)
      assert.deepEqual([...other.asked].sort(), ['/form?secret=1', '/frame', '/picture'])
    })
  })

  it('refuses text in places where it would become a script', async () => {
    const w = world()
    const write = () => {
      document.body.innerHTML = '<p>text</p>'
    }
    await w.visit({ expect: /TrustedHTML/ }, async (page) => {
      await w.open(page, 'ask')
      await assert.rejects(page.evaluate(write), /TrustedHTML/)
    })
    await w.visit({}, async (page) => {
      await unguarded(page)
      await w.open(page, 'ask')
      await page.evaluate(write)
    })
  })

  it("stays empty in another page's frame, and gives that page nothing", async (t) => {
    const w = world()
    const other = await serve(t, {
      '/': `<title>other</title><iframe src="${w.page.url}/"></iframe>`,
    })
    /** @param {Page} page */
    const framed = async (page) => {
      await page.goto(other.url)
      const frame = page.frames()[1]
      await frame.waitForLoadState()
      return frame.locator('#main').count()
    }
    await w.visit({ expect: /./, leaves: true }, async (page) => {
      assert.equal(await framed(page), 0, 'the page shows itself in a frame')
      const got = await page.evaluate(async (url) => {
        /** @param {RequestInit} [options] */
        const ask = (options) =>
          fetch(`${url}/view/ask`, options).then(
            (a) => a.status,
            () => 'refused',
          )
        const sent = await ask({ headers: { Authorization: 'Bearer x' } })
        return {
          read: await ask(),
          sent,
          key: localStorage.getItem('browser'),
          cookies: document.cookie,
        }
      }, w.page.url)
      assert.deepEqual(got, { read: 'refused', sent: 'refused', key: null, cookies: '' })
      assert.deepEqual(await page.context().cookies(), [], 'the page set a cookie')
    })
    await w.visit({ expect: /./, leaves: true }, async (page) => {
      await unguarded(page)
      assert.equal(await framed(page), 1)
    })
  })

  const lacks = elsewhere && 'the node has to allow an origin'
  it('gets answers of a node only where the node allows its origin', { skip: lacks }, async (t) => {
    const w = world()
    /** @param {string} origin */
    const ask = async (origin) => {
      let got = ''
      await w.visit({ fresh: true, leaves: true, expect: /CORS|ERR_FAILED/ }, async (page) => {
        await page.goto(origin)
        got = await page.evaluate(async (url) => {
          const headers = { 'Content-Type': 'application/json' }
          const asked = fetch(url, { method: 'POST', headers, body: '{}' })
          return asked.then((answer) => answer.text()).catch(() => 'refused')
        }, `${w.node.url}/cerberus.v1.BrainService/ListBrains`)
      })
      return got
    }
    assert.match(await ask((await serve(t, {}, w.allowed)).url), /sentiment/)
    assert.equal(await ask((await serve(t)).url), 'refused')
  })
}

/** unguarded takes the policy from the page's answers. @param {Page} page */
async function unguarded(page) {
  await page.route(/^http:\/\/127\.0\.0\.1:\d+\/$/, async (route) => {
    const answer = await route.fetch()
    const headers = answer.headers()
    delete headers['content-security-policy']
    delete headers['cross-origin-resource-policy']
    delete headers['cross-origin-opener-policy']
    await route.fulfill({ response: answer, headers })
  })
}
