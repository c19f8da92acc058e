// @ts-check
// The keyboard of the Chat page. Enter sends the message, and its first character lets the program
// prepare masks.

/** @param {string} id */
const press = (id) => document.getElementById(id)?.click()

/** @param {Event} e */
const inMessage = (e) => /** @type {Element} */ (e.target).matches('[data-chat] textarea')

document.addEventListener('keydown', (e) => {
  // An input method uses Enter to confirm a word. Safari reports that only through the key code.
  if (!inMessage(e) || e.key !== 'Enter' || e.shiftKey || e.isComposing || e.keyCode === 229) return
  e.preventDefault()
  if (!document.querySelector('[data-follow], #send[aria-busy]')) press('send')
})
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
