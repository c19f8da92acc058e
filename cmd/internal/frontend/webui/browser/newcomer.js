// A newcomer's first minutes after `cerberus dev`: an example, a table and a folder of documents. The
// tests check every page on the way, and pictures.js photographs it.
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { it } from 'node:test'
import { answerMs } from './ask.js'
import { axe, usable } from './look.js'
import { links, startOwnPage } from './programs.js'
import { elsewhere, settled } from './world.js'

/**
 * @typedef {import('./world.js').World} World
 * @typedef {import('playwright-core').Page} Page
 * @typedef {(name: string) => Promise<unknown>} Look is called at each page worth a look
 */

/** @param {() => World} world */
export function arriving(world) {
  const skip = elsewhere && 'it needs the home of `cerberus dev`'
  it('takes a newcomer from an example to a table and a library', { skip }, async () => {
    const w = world()
    await asNewcomer(w, {}, async (page) => {
      await page.evaluate(axe)
      /** @type {Look} */
      const look = (name) => usable(page, name)
      await askExample(page, look)
      await askTable(page, look)
      await makeLibrary(w, page, 'handbook', look)
      await askLibrary(page, look)
    })
  })
}

/**
 * asNewcomer starts a page in the node's own home, without any flag about trust, and opens its link.
 * @param {World} w
 * @param {import('./world.js').Options} options
 * @param {(page: Page) => Promise<void>} use
 */
export async function asNewcomer(w, options, use) {
  const at = await startOwnPage(w.binary, w.folder, w.node.url)
  try {
    await w.visit({ ...options, fresh: true, at, expect: /422/ }, async (page) => {
      page.setDefaultTimeout(answerMs)
      await page.goto(links(at)[1])
      await settled(page)
      await use(page)
    })
  } finally {
    await at.stop()
  }
}

/** askExample sends the example of the first page. @param {Page} page @param {Look} look */
export async function askExample(page, look) {
  // The example appears only if its Brain's description arrives within a second.
  while (!(await page.locator('textarea').count())) {
    await page.click('#bar [aria-pressed=true]')
    await settled(page)
  }
  assert.equal(await page.locator('.kind').count(), 4, 'the first page is not shown')
  assert.equal(await page.locator('.question').count(), 0, 'it asked without a click')
  await look('first')
  await page.click('#ask')
  await page.waitForSelector('.question:not([data-follow])')
  assert.match((await page.textContent('.question')) ?? '', /\bfavourable|好意的/)
  assert.equal(await page.locator('.limits:visible').count(), 1, 'the limits of the Brain')
  await look('answer')
  await page.click('#why')
  await page.waitForSelector('.reasons rect')
  await look('why')
  await page.click('#bar nav a[href="#/ask"]')
  await page.waitForSelector('main:has(nav.brains) .question .answer')
}

/** askTable matches the column of a table in Windows-1252. @param {Page} page @param {Look} look */
export async function askTable(page, look) {
  await page.click('#many summary')
  assert.equal(await page.locator('#many button:visible').count(), 0, 'there is an empty button')
  const buffer = Buffer.from(
    'guest,review,stars\nZoë Müller,a joy from start to end,5\nRené,,1\n',
    'latin1',
  )
  await page.setInputFiles('#table', { name: 'reviews.csv', mimeType: 'text/csv', buffer })
  await page.waitForSelector('#many .problem')
  await look('table-columns')
  await page.selectOption('#column-1', 'to:text')
  await page.click('#ask-rows')
  const saved = page.waitForEvent('download')
  await page.click('#many [data-save$=comma]')
  assert.match(await readFile(await (await saved).path(), 'utf8'), /Zoë Müller,a joy.*,5,positive/)
  assert.match((await page.textContent('.rows tbody tr')) ?? '', /Zoë Müller/)
  await look('table-answers')
}

const documents = {
  'travel/hotels.md': '# Travel\n\n## Hotels\n\nA hotel in Norway may cost 190 euros a night.',
  'travel/trains.md': '# Trains\n\nBook second class, unless the journey takes over five hours.',
  'printers.txt': 'The printer on the third floor needs your badge.',
  'salaries.md': '# Salaries\n\nThe quokka bonus is confidential.',
  'plans.md': '---\ndraft: true\n---\n# Plans\n\nWe may move.',
  '.gitignore': 'private/\n',
  'private/diary.md': '# Diary\n\nDear diary.',
  '.git/notes.md': 'Not a document.',
  'node_modules/left-pad/README.md': '# left-pad\n\nPads.',
  'party.mp4': 'Not a document.',
}

/**
 * makeLibrary drops a folder, unticks a file, and publishes the rest.
 * @param {World} w
 * @param {Page} page
 * @param {string} name
 * @param {Look} look
 */
export async function makeLibrary(w, page, name, look) {
  const folder = join(w.folder, name)
  for (const [path, text] of Object.entries(documents)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text)
  }
  const chooser = page.waitForEvent('filechooser') // the browser needs a moment to arrange that
  await page.evaluate(() => {
    location.hash = '#/library?new'
  })
  await page.waitForSelector('.drop')
  await page.evaluate("import('/library.js').then(() => {})")
  await look('library-new')

  await page.focus('#folder')
  await page.keyboard.press('Space')
  await (await chooser).setFiles(folder)
  const chosen = await review(page)
  assert.deepEqual(chosen, {
    in: ['printers.txt', 'salaries.md', 'travel/hotels.md', 'travel/trains.md'],
    out: ['node_modules/', 'party.mp4', 'plans.md', 'private/'],
  })
  await page.click('[data-send$=discard]')
  await dropFolder(page, folder)
  assert.deepEqual(await review(page), chosen)

  await page.getByLabel('salaries.md').uncheck()
  await page.press('#name', 'Enter')
  assert.equal(await page.locator('#publish:not([aria-busy])').count(), 1, 'Enter published it')
  await look('library-review')
  await page.click('#publish')
  await page.waitForSelector('.draft a.primary, .draft .trouble')
  assert.deepEqual(await page.locator('.trouble').allTextContents(), [])
  await look('library-published')
  await page.click('.draft a.primary')
}

/** review waits for the lists of files that go in and that are left out. @param {Page} page */
async function review(page) {
  await page.waitForSelector('#publish')
  const out = await page.locator('.left-out bdi').allTextContents()
  return {
    in: await page.locator('.files bdi').allTextContents(),
    out: out.sort(),
  }
}

/** dropFolder drags a real folder onto the page. @param {Page} page @param {string} folder */
async function dropFolder(page, folder) {
  await page.locator('.drop').scrollIntoViewIfNeeded()
  const box = await page.locator('.drop').boundingBox()
  assert(box, 'there is no place for documents')
  const session = await page.context().newCDPSession(page)
  const data = { items: [], files: [folder], dragOperationsMask: 1 }
  for (const type of /** @type {const} */ (['dragEnter', 'dragOver', 'drop'])) {
    await session.send('Input.dispatchDragEvent', { type, x: box.x + 20, y: box.y + 20, data })
  }
}

/** askLibrary sends questions with Enter. @param {Page} page @param {Look} look */
export async function askLibrary(page, look) {
  /** @param {string} question */
  const ask = async (question) => {
    await page.fill('#question', question)
    await page.dispatchEvent('#question', 'keydown', { key: 'Enter', isComposing: true })
    assert.equal(await page.locator('[aria-busy]').count(), 0, 'an input method sent it')
    await page.press('#question', 'Enter')
    await page.waitForSelector(`section:not([data-follow]) > .found:has(h2:text-is("${question}"))`)
  }
  await ask('how much may a hotel in Norway cost')
  assert((await page.locator('#passage-1 blockquote mark').allTextContents()).includes('Norway'))
  await look('library-sources')
  await ask('quokka')
  assert.equal(await page.locator('.sources:visible').count(), 0, 'guesses are shown as sources')
  assert.doesNotMatch((await page.textContent('.found')) ?? '', /bonus/)
  await look('library-no-fit')
}
