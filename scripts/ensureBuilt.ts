// Builds the main, preload and renderer bundles if they are missing or out of date. Progress goes to stderr,
// because the caller's stdout may be piped to another program.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { relativePosixPath } from '#core/platform/paths.ts'
import { isFileManagerFile } from '#shared/text/fileManagerFiles.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { root } from './nodeVersion.mjs'
import { run } from './processes.ts'

const outputFiles = [
  'out/main/cli.js',
  'out/main/index.js',
  'out/main/headless.js',
  'out/preload/index.cjs',
  'out/renderer/index.html',
]
const stamp = 'out/.sources'

/** Resolves to true if a build was needed. Rejects with the build output if it fails. */
export async function ensureBuilt(): Promise<boolean> {
  return await withBuildLock(async () => {
    const sources = fingerprint(root)
    if (isFresh(root, sources)) return false
    const progress = showProgress()
    rmSync(join(root, stamp), { force: true })
    const builder = join(root, 'node_modules', 'electron-vite', 'bin', 'electron-vite.js')
    const { code, output } = await run(process.execPath, [builder, 'build'], {
      cwd: root,
      onOutput: progress.read,
    })
    progress.end()
    if (code !== 0) throw new Error(`The build failed:\n${output.trimEnd()}`)
    writeFileSync(join(root, stamp), sources)
    return true
  })
}

/** Prints the name of the bundle being built and, on a terminal, the elapsed seconds. */
function showProgress(): { read: (text: string) => void; end: () => void } {
  const bundles = ['main process', 'preload script', 'user interface']
  const startedAt = Date.now()
  const { isTTY } = process.stderr
  let built = 0
  const print = (): void => {
    const step = `Building Swarmdeck, ${built + 1} of ${bundles.length}: ${bundles[built] ?? ''} …`
    const seconds = Math.round((Date.now() - startedAt) / 1000)
    process.stderr.write(isTTY ? `\r\x1b[K${step} ${seconds} s` : `${step}\n`)
  }
  print()
  const clock = isTTY ? setInterval(print, 1000) : undefined
  return {
    read: (text) => {
      if (!text.includes('built in') || built === bundles.length - 1) return
      built += 1
      print()
    },
    end: () => {
      clearInterval(clock)
      if (isTTY) process.stderr.write('\r\x1b[K')
    },
  }
}

/** Like `ensureBuilt`, but prints the error and exits with code 1. */
export async function buildOrExit(): Promise<void> {
  try {
    await ensureBuilt()
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`)
    process.exit(1)
  }
}

/** Returns whether the build in `folder` is complete and up to date. `sources` is the result of `fingerprint`. */
export function isFresh(folder: string, sources: string): boolean {
  if (![...outputFiles, stamp].every((each) => existsSync(join(folder, each)))) return false
  return readFileSync(join(folder, stamp), 'utf8') === sources
}

/** Hashes the contents of all build inputs. Modification times are not used, because a Git checkout changes them. */
export function fingerprint(folder: string): string {
  const hash = createHash('sha256')
  for (const file of [
    'package-lock.json',
    'electron.vite.config.ts',
    'tsconfig.json',
    ...filesIn(folder, 'src'),
    'build/icons/256x256.png',
    // The manual is part of the build.
    'README.md',
    'CONTRIBUTING.md',
    'LICENSE',
    'scripts/manual/renderManual.ts',
    'scripts/manual/manualSearch.ts',
    'scripts/manual/manual.css',
    ...filesIn(folder, 'docs'),
  ]) {
    if (!existsSync(join(folder, file))) continue
    hash
      .update(`${file}\0`)
      .update(readFileSync(join(folder, file)))
      .update('\0')
  }
  return hash.digest('hex')
}

const filesIn = (folder: string, subfolder: string): string[] =>
  readdirSync(join(folder, subfolder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !isFileManagerFile(entry.name) && !/\.test\.tsx?$/.test(entry.name))
    .map((entry) => relativePosixPath(folder, join(entry.parentPath, entry.name)))
    .sort()

/** Holds a lock during `work`, because concurrent builds would delete each other's output. Removes stale locks. */
async function withBuildLock<T>(work: () => Promise<T>): Promise<T> {
  const folder = join(root, 'node_modules', '.cache')
  const lock = join(folder, 'swarmdeck-build.pid')
  mkdirSync(folder, { recursive: true })
  while (!tryLock(lock)) {
    if (isHeld(lock)) await pause(200)
    else rmSync(lock, { force: true })
  }
  try {
    return await work()
  } finally {
    rmSync(lock, { force: true })
  }
}

function tryLock(lock: string): boolean {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false
    throw error
  }
}

function isHeld(lock: string): boolean {
  try {
    process.kill(Number(readFileSync(lock, 'utf8')), 0)
    return true
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}
