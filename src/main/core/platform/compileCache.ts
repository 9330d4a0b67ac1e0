// Saves V8's bytecode for the application's bundles, so that later starts do not parse them again.
import { hash } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { enableCompileCache } from 'node:module'
import { join } from 'node:path'

interface CompileCacheOptions {
  /** Must contain nothing but this cache, because the folder is deleted when the build changes. */
  readonly folder: string
  /**
   * The entry bundle, which identifies the build. Its imports contain the content hashes of the other
   * bundles, so a change to any bundle also changes this file.
   */
  readonly entryFile: string
  readonly platform: NodeJS.Platform
  readonly env: NodeJS.ProcessEnv
}

/**
 * Enables the compile cache for modules that load after this call. Node writes the cache when the process
 * exits.
 */
export function startCompileCache({ folder, entryFile, platform, env }: CompileCacheOptions): void {
  // Skip the cache on macOS. Cached bytecode is not covered by the app's signature, so a modified cache could
  // run with the app's keychain access.
  if (platform === 'darwin') return
  // No cache for an AppImage: it is mounted at a new path on every start, and Node caches modules by path.
  if (env.APPIMAGE !== undefined) return
  try {
    const buildFolder = join(folder, hash('sha256', entryFile + readFileSync(entryFile, 'utf8')).slice(0, 16))
    // If this is a new build, delete the caches of earlier builds. Node never deletes them itself.
    if (!existsSync(buildFolder)) rmSync(folder, { recursive: true, force: true })
    enableCompileCache(buildFolder)
  } catch {
    // Ignore the error: the cache only speeds up startup.
  }
}
