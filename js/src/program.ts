import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { processError } from './errors.js'

const platforms = ['linux-x64', 'linux-arm64', 'darwin-arm64', 'win32-x64']

/**
 * Returns the path of the cerberus program: `$CERBERUS_BINARY` if it is set, and otherwise the
 * file in this platform's package. It never searches `PATH`, and never downloads anything.
 */
export function programPath(): string {
  if (process.env.CERBERUS_BINARY) return process.env.CERBERUS_BINARY
  const platform = `${process.platform}-${process.arch}`
  const name = `@cerberus-host/${platform}`
  if (!platforms.includes(platform)) {
    const text =
      `cerberus has no package for ${platform}; ` +
      'build the program with Go and set CERBERUS_BINARY to its path'
    throw processError('no_program', text, { platform })
  }
  const advice =
    `install the file cerberus-host-${platform}-VERSION.tgz of the same build as ` +
    '@cerberus-host/client, or set CERBERUS_BINARY to the path of the program'
  let manifest: string
  try {
    manifest = require.resolve(`${name}/package.json`)
  } catch {
    throw processError('no_program', `${name} is not installed; ${advice}`, { platform })
  }
  const have = versionOf(manifest)
  const want = versionOf(join(__dirname, '..', 'package.json'))
  if (have !== want) {
    const text = `${name} has version ${have}, and the client ${want}; ${advice}`
    throw processError('program_version', text, { have, want })
  }
  return join(dirname(manifest), 'bin', process.platform === 'win32' ? 'cerberus.exe' : 'cerberus')
}

function versionOf(manifest: string): string {
  return JSON.parse(readFileSync(manifest, 'utf8')).version
}
