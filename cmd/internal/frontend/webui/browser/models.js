// Tiny language models with random weights for the node of the tests.
import { cp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const testdata = fileURLToPath(new URL('../../../language/convert/testdata/', import.meta.url))

/** Each token of the chat model's answers has this text, followed by a number. */
export const markup = '<img/src="/leak"><a/href="/leak">![x](/leak)</a><script>leak()</script>'

/** The tokens below this one are special tokens and single bytes. */
const firstMerged = 259

/**
 * modelFlags returns the flags of `cerberus dev` for a classifier named "distilbert", and for a chat
 * Brain named "hostile" whose answers consist of markup and never end.
 * @param {string} folder
 */
export async function modelFlags(folder) {
  const hostile = join(folder, 'hostile')
  await cp(join(testdata, 'llama'), hostile, { recursive: true })
  const count = await rewriteTokens(join(hostile, 'tokenizer.json'))
  await favour(join(hostile, 'model.safetensors'), firstMerged, count)
  return ['--model', hostile, '--model', join(testdata, 'distilbert')]
}

/**
 * rewriteTokens replaces the merged tokens with markup, and returns the number of all tokens.
 * @param {string} path
 */
async function rewriteTokens(path) {
  const tokenizer = JSON.parse(await readFile(path, 'utf8'))
  const tokens = Object.entries(tokenizer.model.vocab)
  tokenizer.model.merges = []
  tokenizer.model.vocab = Object.fromEntries(
    tokens.map(([text, id]) => [id < firstMerged ? text : `${markup}${id}`, id]),
  )
  await writeFile(path, JSON.stringify(tokenizer))
  return tokens.length
}

/**
 * favour makes a model choose only the tokens of a range. It multiplies their rows of the output
 * matrix by 256, and clears the other rows.
 * @param {string} path
 * @param {number} from
 * @param {number} to
 */
async function favour(path, from, to) {
  const file = await readFile(path)
  const data = 8 + Number(file.readBigUInt64LE())
  const { shape, data_offsets } = JSON.parse(file.toString('utf8', 8, data))['lm_head.weight']
  for (let i = 0; i < shape[0] * shape[1]; i++) {
    const [row, at] = [Math.floor(i / shape[1]), data + data_offsets[0] + 2 * i]
    // The exponent of a bfloat16 begins at bit 7.
    file.writeUInt16LE(from <= row && row < to ? file.readUInt16LE(at) + (8 << 7) : 0, at)
  }
  await writeFile(path, file)
}
