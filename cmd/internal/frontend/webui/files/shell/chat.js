// @ts-check
// The keyboard of the Chat page. The first character of a message lets the program prepare masks.

/** @param {string} id */
const press = (id) => document.getElementById(id)?.click()

/** @param {Event} e */
const inMessage = (e) => /** @type {Element} */ (e.target).matches('[data-chat] textarea')

document.addEventListener('input', (e) => {
  const { dataset } = /** @type {HTMLElement} */ (e.target)
  if (!inMessage(e) || 'typed' in dataset) return
  dataset.typed = ''
  press('warm')
})
// Most buttons disappear when they are pressed, so the focus moves to the message.
document.addEventListener('click', (e) => {
  if (/** @type {Element} */ (e.target).closest('[data-chat] button:not([hidden])')) document.getElementById('message')?.focus()
})
