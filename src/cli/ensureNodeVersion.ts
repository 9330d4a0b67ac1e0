// Downloads a newer Node.js through npm if the installed version is too old, as on Debian 13 and Ubuntu
// 24.04.
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import nodePackages from '../../scripts/node/package.json' with { type: 'json' }
import { runInstead } from '../main/core/platform/endWithParent.mjs'
import { errorMessage } from '../shared/util/errorMessage.ts'

/** Maps each npm package that contains a Node binary to its version. Only Linux packages are listed. */
const packages: Readonly<Record<string, string>> = nodePackages.optionalDependencies

/** Returns the cached executable, downloading it if needed. On failure, prints the reason and returns null. */
export async function ensureNode(
  requirement: string,
  env: NodeJS.ProcessEnv = process.env,
  requestedVersion?: string,
): Promise<string | null> {
  const name = `node-${process.platform}-${process.arch}`
  const version = packages[name] && (requestedVersion ?? packages[name])
  if (version === undefined) return fail(`${requirement}. Install a newer version from https://nodejs.org.`)
  const cache = join(env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'swarmdeck')
  const folder = join(cache, `node-${version}`)
  const executable = join(folder, 'node_modules', name, 'bin', 'node')
  if (existsSync(executable)) return executable

  process.stderr.write(`${requirement}. Downloading Node.js ${version} with npm (first run only) …\n`)
  let tempDir = ''
  try {
    mkdirSync(cache, { recursive: true })
    // Download to a temporary folder first, so that an interrupted or concurrent download cannot corrupt the cache.
    tempDir = mkdtempSync(join(cache, 'fetching-'))
    const flags = ['--no-package-lock', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=silent']
    const args = ['install', '--prefix', tempDir, ...flags, `${name}@${version}`]
    const code = await runInstead('npm', args, { cwd: tempDir, env, stdio: 'ignore' })
    if (code !== 0)
      return fail(
        'npm could not download Node.js. Check your connection and try again, or install a newer version from https://nodejs.org.',
      )
    if (!existsSync(executable)) renameSync(tempDir, folder)
    return executable
  } catch (error) {
    // npm is missing, or the cache is not writable.
    const reason = errorMessage(error)
    return fail(`Could not download Node.js (${reason}). Install a newer version from https://nodejs.org.`)
  } finally {
    if (tempDir !== '') rmSync(tempDir, { recursive: true, force: true })
  }
}

function fail(reason: string): null {
  process.stderr.write(`${reason}\n`)
  return null
}
