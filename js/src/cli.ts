#!/usr/bin/env node
// The command `npx cerberus`: it runs the program, and passes on signals and the exit status.

import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { programPath } from './program.js'

function fail(error: unknown): void {
  process.stderr.write(`cerberus: ${error instanceof Error ? error.message : error}\n`)
  process.exitCode = 1
}

try {
  const child = spawn(programPath(), process.argv.slice(2), { stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      // On Windows the console signals the child itself, and kill would end it without cleanup.
      if (process.platform !== 'win32') child.kill(signal)
    })
  }
  child.on('error', fail)
  child.on('exit', (status, signal) => {
    process.exitCode = signal ? 128 + constants.signals[signal] : (status ?? 1)
  })
} catch (error) {
  fail(error)
}
