// Runs all tests in one process, in this order: node all.js DIRECTORY_OF_TARBALLS [slow]

import { rmSync } from 'node:fs'
import { after, test } from 'node:test'
import './package.js'
import './processes.js'
import './protocol.js'
import './guide.js'
import './calls.js'
import './lists.js'
import './restart.js'
import { localNode, scratch } from './project.js'
import { processesWith, until } from './system.js'

test('no process is left', async () => {
  await (await localNode).close()
  await until(() => processesWith(scratch).length === 0, 'a process is still running')
})

after(() => rmSync(scratch, { recursive: true, force: true }))
