// Package client in a web page: it asks where the node allows the page's origin, and nowhere else. To
// build it for js/wasm takes minutes, so `make test-web-client` runs this, and CI does not.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { serve } from './serve.js'
import { World } from './world.js'

/** The folder with the program and with Go's script that starts it. */
const built = process.env.CERBERUS_WASM ?? '.'

describe('package client in a web page', { timeout: 900_000 }, () => {
  /** @type {World} */
  let world
  /** @type {Record<string, string | Buffer>} */
  const files = {}

  before(async () => {
    world = await World.start()
    for (const name of ['wasm_exec.js', 'ask.wasm']) {
      files[`/${name}`] = await readFile(join(built, name))
    }
    const args = JSON.stringify(['ask', world.node.url, 'sentiment', 'a joy from start to end'])
    files['/'] = `<script src="/wasm_exec.js"></script><script>
      const go = new Go()
      go.argv = ${args}
      const program = WebAssembly.instantiateStreaming(fetch('/ask.wasm'), go.importObject)
      program.then(({ instance }) => go.run(instance))
    </script>`
  })
  after(() => world?.stop())

  /** @param {string} origin */
  const said = async (origin) => {
    let last = ''
    await world.visit({ fresh: true, leaves: true, expect: /./ }, async (page) => {
      const over = { predicate: (/** @type {any} */ m) => /^(answer|failed):/.test(m.text()) }
      const heard = page.waitForEvent('console', { ...over, timeout: 300_000 })
      await page.goto(origin)
      last = (await heard).text()
    })
    return last
  }

  it('asks from an origin that the node allows', async (t) => {
    assert.equal(
      await said((await serve(t, files, world.allowed)).url),
      'answer: positive verified',
    )
  })

  it('is refused from another origin', async (t) => {
    assert.match(await said((await serve(t, files)).url), /^failed: .*Failed to fetch/)
  })
})
