// Installs test tools that are not packaged by Debian. They come from conda-forge and are cached outside the repository.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'
import { isOnPath } from './debianPackages.ts'
import { run } from '../processes.ts'

// When running as root, the cache is in /var/cache, so that the non-root user who runs Electron can read it.
const cacheDir =
  process.getuid?.() === 0 ? '/var/cache/swarmdeck-tests' : join(homedir(), '.cache', 'swarmdeck-tests')

const searchResult = z.object({ result: z.object({ pkgs: z.array(z.object({ url: z.string() })) }) })

export interface CondaPackage {
  readonly name: string
  readonly version: string
  /** The folder within the package that is cached. The rest of the package is discarded. */
  readonly folder: string
  /** Modifies `folder` before it is cached. */
  readonly prepare?: (folder: string) => void
}

/** Installs the package without its dependencies, unless it is already cached. Resolves to its folder. */
export async function obtainCondaPackage({ name, version, folder, prepare }: CondaPackage): Promise<string> {
  const cached = join(cacheDir, `${name}-${version}`)
  if (existsSync(cached)) return cached
  if (!isOnPath('micromamba')) throw new Error('micromamba is not installed')
  process.stdout.write(`Installing ${name} ${version} from conda-forge …\n`)
  mkdirSync(cacheDir, { recursive: true })
  chmodSync(cacheDir, 0o755)
  const scratch = mkdtempSync(join(cacheDir, 'installing-'))
  try {
    const searchOutput = await micromamba(
      'search',
      '--json',
      '--override-channels',
      '-c',
      'conda-forge',
      `${name}=${version}`,
    )
    const url = searchResult.parse(JSON.parse(searchOutput)).result.pkgs[0]?.url
    if (url === undefined) throw new Error(`conda-forge has no ${name} ${version} for this platform`)
    // Installing by URL skips the dependencies. `--always-copy` keeps `prepare` from modifying micromamba's
    // cache.
    await micromamba('create', '--yes', '--quiet', '--always-copy', '--prefix', join(scratch, 'env'), url)
    const installedFolder = join(scratch, 'env', folder)
    prepare?.(installedFolder)
    try {
      renameSync(installedFolder, cached)
    } catch (error) {
      // Another test process may have finished first.
      if (!existsSync(cached)) throw error
    }
    return cached
  } finally {
    rmSync(scratch, { recursive: true, force: true })
  }
}

async function micromamba(...args: string[]): Promise<string> {
  const { code, output, stdout } = await run('micromamba', args, { timeout: 5 * 60_000 })
  if (code !== 0) throw new Error(`micromamba ${args[0]} failed:\n${output.trimEnd()}`)
  return stdout
}
