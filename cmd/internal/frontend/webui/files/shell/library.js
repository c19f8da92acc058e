// @ts-check
// Takes the documents of a new library: dropped or chosen, single files or whole folders.
//
//   form[data-documents=".md,.pdf"]  sends them at once; its other attributes have the limits and texts
//
// A file that cannot go in is sent by name only, under the reason. The program checks the limits again.

/** A path and its file; a folder that is not entered has none. @typedef {[string, File?]} Item */

/** The parts of the next upload. @type {[string, Blob, string][]} */
let parts = []

const place = () => /** @type {HTMLFormElement | null} */ (document.querySelector('[data-documents]'))

/** @param {string} name */
const hidden = (name) => name.startsWith('.') && name !== '.gitignore'
const dependencies = 'node_modules'

/** walk adds the files below an entry, until there are more than `most`. @param {FileSystemEntry} entry @param {Item[]} items @param {number} most */
async function walk(entry, items, most) {
  const path = entry.fullPath.slice(1)
  const nested = path.includes('/')
  if (items.length > most || (nested && hidden(entry.name))) return
  if (entry.isFile) items.push([path, await new Promise((done, failed) => /** @type {FileSystemFileEntry} */ (entry).file(done, failed))])
  else if (nested && entry.name === dependencies) items.push([path])
  else {
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader()
    for (;;) {
      /** @type {FileSystemEntry[]} */
      const batch = await new Promise((done, failed) => reader.readEntries(done, failed))
      if (!batch.length) return
      for (const child of batch) await walk(child, items, most)
    }
  }
}

/** listed is the counterpart of walk for the files of an input. @param {File[]} files @returns {Item[]} */
function listed(files) {
  /** @type {Map<string, File | undefined>} */
  const items = new Map()
  for (const file of files) {
    const names = (file.webkitRelativePath || file.name).split('/')
    const stop = names.findIndex((name, i) => i && (hidden(name) || name === dependencies))
    if (stop < 0) items.set(names.join('/'), file)
    else if (names[stop] === dependencies) items.set(names.slice(0, stop + 1).join('/'), undefined)
  }
  return [...items]
}

/** @param {HTMLFormElement} form @param {string} text */
function refuse(form, text = '') {
  /** @type {HTMLElement} */ (form.querySelector('.problem')).textContent = text
}

/** @param {HTMLFormElement} form @param {Item[]} items */
function upload(form, items) {
  const { documents = '', fileMax, filesMax, bytesMax, large } = form.dataset
  const endings = [...documents.split(','), '.gitignore']
  parts = items.map(([path, file]) => {
    const name = encodeURIComponent(path)
    if (!file) return ['dependency', new Blob(), name]
    if (!endings.some((end) => path.toLowerCase().endsWith(end))) return ['unsupported', new Blob(), name]
    return file.size > Number(fileMax) ? ['too-large', new Blob(), name] : ['file', file, name]
  })
  const bytes = parts.reduce((sum, [, content]) => sum + content.size, 0)
  if (parts.length > Number(filesMax) || bytes > Number(bytesMax)) refuse(form, large)
  else form.requestSubmit()
}

document.addEventListener('formdata', (e) => {
  if (e.target === place()) for (const part of parts) /** @type {FormDataEvent} */ (e).formData.append(...part)
})
document.addEventListener('change', (e) => {
  const input = /** @type {HTMLInputElement} */ (e.target)
  if (!input.form || input.form !== place() || !input.files?.length) return
  upload(input.form, listed([...input.files]))
  input.value = ''
})
document.addEventListener('dragover', (e) => {
  if (!e.dataTransfer?.types.includes('Files')) return
  e.preventDefault()
  place()?.classList.add('over')
})
document.addEventListener('dragleave', () => place()?.classList.remove('over'))
document.addEventListener('drop', async (e) => {
  if (!e.dataTransfer?.types.includes('Files')) return
  e.preventDefault() // the browser would leave the page for the file
  const form = place()
  if (!form) return
  form.classList.remove('over')
  // The browser empties the list at the first await.
  const dropped = [...e.dataTransfer.items].map((item) => item.webkitGetAsEntry() ?? item.getAsFile())
  /** @type {Item[]} */
  const items = []
  try {
    for (const one of dropped) {
      if (one instanceof File) items.push([one.name, one])
      else if (one) await walk(one, items, Number(form.dataset.filesMax))
    }
  } catch {
    return refuse(form, form.dataset.unread)
  }
  upload(form, items)
})
