// Builds the three bundles when they are missing or do not match the sources. Nothing goes to stdout: it may be piped.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { errorMessage } from '../src/shared/util/errorMessage.ts'
import { root } from './nodeVersion.mjs'
import { run } from './processes.ts'

const products = [
  'out/main/cli.js',
  'out/main/index.js',
  'out/main/headless.js',
  'out/preload/index.cjs',
  'out/renderer/index.html',
]
const stamp = 'out/.sources'

/** Builds when needed; resolves to whether it did. Rejects with the builder's own words when it fails. */
export async function ensureBuilt(): Promise<boolean> {
  return await alone(async () => {
    const sources = fingerprint(root)
    if (isFresh(root, sources)) return false
    const progress = tellProgress()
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

/** Names the bundle that is being built; on a terminal also the seconds since the start. */
function tellProgress(): { read: (text: string) => void; end: () => void } {
  const bundles = ['the program', 'the window’s bridge', 'the pages']
  const begun = Date.now()
  const { isTTY } = process.stderr
  let built = 0
  const tell = (): void => {
    const step = `Building Swarmdeck, ${built + 1} of ${bundles.length}: ${bundles[built] ?? ''} …`
    const seconds = Math.round((Date.now() - begun) / 1000)
    process.stderr.write(isTTY ? `\r\x1b[K${step} ${seconds} s` : `${step}\n`)
  }
  tell()
  const clock = isTTY ? setInterval(tell, 1000) : undefined
  return {
    read: (text) => {
      if (!text.includes('built in') || built === bundles.length - 1) return
      built += 1
      tell()
    },
    end: () => {
      clearInterval(clock)
      if (isTTY) process.stderr.write('\r\x1b[K')
    },
  }
}

/** As `ensureBuilt` for a program about to start: says what went wrong and ends with code 1. */
export async function builtOrExit(): Promise<void> {
  try {
    await ensureBuilt()
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`)
    process.exit(1)
  }
}

/** Whether the bundles in `folder` were made from exactly these sources. */
export function isFresh(folder: string, sources: string): boolean {
  if (![...products, stamp].every((each) => existsSync(join(folder, each)))) return false
  return readFileSync(join(folder, stamp), 'utf8') === sources
}

/** One hash over all that the bundles are made from: content, not times, because a checkout renews those. */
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
    'LICENSE',
    'scripts/manual.ts',
    'scripts/manual.css',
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
    .filter((entry) => entry.isFile() && !/\.(test\.tsx?|lab\.ts)$/.test(entry.name))
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort()

/** Two builds at once would empty each other's folder: the second waits, unless the first one is dead. */
async function alone<T>(work: () => Promise<T>): Promise<T> {
  const folder = join(root, 'node_modules', '.cache')
  const lock = join(folder, 'swarmdeck-build.pid')
  mkdirSync(folder, { recursive: true })
  while (!takes(lock)) {
    if (isHeld(lock)) await pause(200)
    else rmSync(lock, { force: true })
  }
  try {
    return await work()
  } finally {
    rmSync(lock, { force: true })
  }
}

function takes(lock: string): boolean {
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
