// The Node side of `cerberus bench clients`: PROGRAM NODE HOME, then a call on each input line.
const { createInterface } = require('node:readline')
const { Client } = require('./bin/node-lib')

async function main(program, node, home) {
  const client = await Client.open({ program, node, home, attest: 'none' })
  for await (const line of createInterface({ input: process.stdin })) {
    const call = JSON.parse(line)
    const start = process.hrtime.bigint()
    const result = await client.ask(call.name, call.request)
    console.log(JSON.stringify({ ns: Number(process.hrtime.bigint() - start), result }))
  }
  await client.close()
}

main(...process.argv.slice(1))
