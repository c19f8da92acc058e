// What every page has to keep to, at both widths, in both colour schemes and languages.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { it } from 'node:test'
import { desktop, phone } from './world.js'

/** @typedef {import('playwright-core').Page} Page */

export const axe = readFileSync(
  createRequire(import.meta.url).resolve('axe-core/axe.min.js'),
  'utf8',
)

/** Each value of each setting comes once or twice. @type {[string, import('./world.js').Options][]} */
const readers = [
  ['desktop, light, English', { ...desktop, colorScheme: 'light', locale: 'en-US' }],
  ['phone, dark, Japanese', { ...phone, colorScheme: 'dark', locale: 'ja-JP' }],
]

/** @param {() => import('./world.js').World} world */
export function looking(world) {
  for (const [name, options] of readers) {
    it(`has only pages that everybody can use: ${name}`, async () => {
      const w = world()
      await w.visit(options, async (page) => {
        await w.open(page, '')
        await page.evaluate(axe)
        for (const entry of await entries(page)) {
          await w.open(page, entry)
          await usable(page, entry)
          // What its list leads to: each Brain's form, a task.
          for (const view of (await views(page, `main a[href^="#/${entry}?"]`)).slice(0, 4)) {
            await w.open(page, view)
            await usable(page, view)
          }
        }
      })
    })
  }
}

/** entries returns the names of the pages in the bar. @param {Page} page */
export async function entries(page) {
  const names = await views(page, '#bar nav a')
  assert(names.length > 0, 'the bar has no page')
  return names
}

/** views returns the views that links lead to. @param {Page} page @param {string} links */
async function views(page, links) {
  const all = await page.locator(links).evaluateAll((a) => a.map((l) => l.getAttribute('href')))
  return all.map((href) => href?.slice(2) ?? '')
}

/** usable checks the view that is shown. @param {Page} page @param {string} view */
export async function usable(page, view) {
  const found = await page.evaluate(async () => {
    const { violations } = await /** @type {any} */ (globalThis).axe.run(document, {
      resultTypes: ['violations'],
    })
    const told = violations.map(
      (/** @type {any} */ v) =>
        `${v.id}: ${v.nodes.map((/** @type {any} */ n) => n.target).join(' ')}`,
    )
    const written = 'textarea, input:is(:not([type]), [type=text], [type=search]):not([hidden])'
    const fields = [...document.querySelectorAll(written)]
    return {
      violations: told,
      sideways: Math.max(0, document.documentElement.scrollWidth - innerWidth),
      // The browser's spelling and writing services would read what is typed.
      spellchecked: fields
        .filter((f) => /** @type {HTMLElement} */ (f).spellcheck)
        .map((f) => f.outerHTML),
      translated: document.documentElement.translate,
      wordless: document.body.textContent.match(/⟦[^⟧]*⟧/g) ?? [],
    }
  })
  const well = { violations: [], sideways: 0, spellchecked: [], translated: false, wordless: [] }
  assert.deepEqual(found, well, `the page "${view}"`)
}
