// The node dies, and the guide's two ways to start a node bring it back with the same data.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runBlock, startsNode } from './guide.js'
import { cerberus, dataDir, failure, guide, localNode, slow, slowOnly } from './project.js'
import { gone, processesWith, start, until } from './system.js'

const [dev, local, ...others] = guide.filter(startsNode)
assert.ok(dev && local && others.length === 0)

test('a client outlives a dead node', async (t) => {
  const node = await localNode
  await using client = await node.client({ wait: '0s', attest: 'none' })
  await client.find()
  process.kill(Number(node.pid), 'SIGKILL')
  await gone(node.pid)
  await failure(client.ask('sentiment', 'fine'), cerberus.UnreachableError, 'unreachable')
  if (!slow) return

  const setting = { CERBERUS_LISTEN: new URL(node.url).host, CERBERUS_DATA_DIR: dataDir }
  const env = { ...process.env, ...setting, CERBERUS_LOG_LEVEL: 'error' }
  const shell = start(t, 'bash', ['-ec', dev.code], { env })
  assert.match(await shell.line(), /^node listens/)
  assert.equal((await client.ask('sentiment', 'a wonderful joy')).answer.label, 'positive')
  process.kill(-shell.pid, 'SIGINT')
  const running = () => processesWith(`CERBERUS_DATA_DIR=${dataDir}`).length
  await until(() => running() === 0, 'Ctrl-C has not ended npx cerberus dev')
})

test(`the guide: ${local.heading}`, slowOnly, () => runBlock(local))
