// Scores a film review at `cerberus serve sentiment --proofs`, and saves the proof.

import { writeFile } from 'node:fs/promises'
import { createClient } from '@connectrpc/connect'
import { createConnectTransport } from '@connectrpc/connect-node'
import { ProofService, ScoreService } from './gen/cerberus/score/v1/score_pb.js'

const [baseUrl, text, file, ...extra] = process.argv.slice(2)
const apiKey = process.env.CERBERUS_API_KEY
if (!baseUrl || !text || !file || extra.length > 0 || !apiKey) {
  console.error('usage: CERBERUS_API_KEY=KEY node main.js URL REVIEW FILE')
  process.exit(2)
}

const transport = createConnectTransport({ baseUrl, httpVersion: '1.1' })
const scores = createClient(ScoreService, transport)
const proofs = createClient(ProofService, transport)
const options = { headers: { Authorization: `Bearer ${apiKey}` } }

// A bad row does not fail the call, so each result has its own error.
const { results } = await scores.score({ rows: [{ text }] }, options)
const [result] = results
if (!result || result.error) {
  throw new Error(`the row has no answer: ${result?.error?.message}`)
}

for (const notice of result.notices) {
  console.warn(notice)
}
console.log(`${result.label} in task ${result.task}`)

const { bundle } = await proofs.getProof({ proofToken: result.proofToken }, options)
await writeFile(file, bundle)
