// Provides what tests and benchmarks need to start Electron with its sandbox enabled: the Electron binary, a
// display and a user account. Tests run as root to create a test swarm, but Chromium's sandbox does not work
// for root. Electron is therefore started as a non-root user.
import { type ChildProcessWithoutNullStreams, execFileSync, spawn, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { endingWithParent } from '#core/platform/endWithParent.mjs'
import { plainEnvironment } from '../fixtures/browserHost.ts'
import { openDisplay } from './display.ts'
import { type ElectronRuntime, obtainRuntime } from './runtime.ts'

const projectDir = join(import.meta.dirname, '..', '..')

/** Virtual displays have no usable GPU. Without this flag, Electron would draw nothing on them. */
export const electronFlags = ['--disable-gpu']

export interface DesktopSession {
  readonly runtime: ElectronRuntime
  /** The non-root user who runs Electron. Null if Electron runs as the current user. */
  readonly user: { readonly uid: number; readonly gid: number } | null
  /**
   * The app folder to pass to Electron. The session may copy this folder when it starts, so build the app
   * first.
   */
  readonly appDir: string
  /** The `executablePath` for Playwright's `_electron.launch`. Undefined on Windows, where the default works. */
  readonly playwrightExecutable: string | undefined
  /** An initially empty folder that Electron can write to. `close` deletes it. */
  readonly cacheDir: string
  /** Returns the environment variables for running a program on the session's display with the given home folder. */
  environment(home: string): Record<string, string>
  /** Makes the user who runs Electron the owner of these files and folders. */
  giveToUser(...paths: string[]): void
  /**
   * Returns `path` if the user who runs Electron can read it. Otherwise, returns the path of a readable copy,
   * which `close` deletes.
   */
  makeReadable(path: string): string
  /**
   * Starts a program with the session's user account and display. When starting Electron or the packaged app,
   * include `electronFlags` in the arguments.
   */
  spawn(
    program: string,
    args: readonly string[],
    options: { readonly home: string; readonly env?: Readonly<Record<string, string>> },
  ): ChildProcessWithoutNullStreams
  close(): Promise<void>
}

/**
 * Rejects with the reason if Electron cannot run on this machine.
 * @param userName the account name that the app sees, except on Windows
 */
export async function startDesktopSession(userName?: string): Promise<DesktopSession> {
  const original = await obtainRuntime()
  const user = findNonRootUser()
  const display = await openDisplay()
  const scratch = mkdtempSync(join(tmpdir(), 'swarmdeck-desktop-'))
  chmodSync(scratch, 0o755)

  const copyForUser = (folder: string, names: readonly string[]): string => {
    const target = mkdtempSync(join(scratch, 'copy-'))
    for (const name of names.filter((each) => existsSync(join(folder, each))))
      cpSync(join(folder, name), join(target, name), { recursive: true, verbatimSymlinks: true })
    execFileSync('chmod', ['-R', 'a+rX', target])
    return target
  }
  const makeReadable = (path: string): string =>
    user === null || spawnSync('test', ['-r', path], user).status === 0
      ? path
      : join(copyForUser(dirname(path), [basename(path)]), basename(path))
  const giveToUser = (...paths: string[]): void => {
    if (user !== null) execFileSync('chown', ['-R', `${user.uid}:${user.gid}`, ...paths])
  }
  const environment = (home: string): Record<string, string> => {
    const env = { ...plainEnvironment(home), ...endingWithParent, ...display.env }
    if (user === null) return env
    // Drop the variables that refer to root's desktop session.
    return Object.fromEntries(
      Object.entries(env).filter(([name]) => name !== 'WAYLAND_DISPLAY' && name !== 'XDG_RUNTIME_DIR'),
    )
  }

  const cacheDir = mkdtempSync(join(scratch, 'cache-'))
  giveToUser(cacheDir)
  const distDir = makeReadable(original.distDir)
  const executable = join(distDir, relative(original.distDir, original.executable))
  // Playwright does not inject its loader script if `executablePath` is set. Without that script, Electron
  // sometimes hangs at launch, so the launcher below loads it explicitly.
  const playwrightDir = dirname(createRequire(import.meta.url).resolve('playwright-core/package.json'))
  const loader = makeReadable(join(playwrightDir, 'lib', 'server', 'electron', 'loader.js'))
  const asUser =
    user === null ? [] : ['setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups']
  const launcher = join(scratch, 'electron')
  const preloads = userName === undefined ? [loader] : [loader, writeUserNameScript(scratch, userName)]
  const command = [...asUser, executable, ...preloads.flatMap((path) => ['-r', path])]
    .map(quoteForShell)
    .join(' ')
  writeFileSync(launcher, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 })

  return {
    runtime: { ...original, distDir, executable },
    user,
    // Copy the app, because the non-root user may not be able to read the repository.
    appDir: user === null ? projectDir : copyForUser(projectDir, ['package.json', 'out', 'build']),
    playwrightExecutable: process.platform === 'win32' ? undefined : launcher,
    cacheDir,
    environment,
    giveToUser,
    makeReadable,
    spawn: (program, args, { home, env }) =>
      spawn(program, args, { ...user, cwd: home, env: { ...environment(home), ...env } }),
    close: async () => {
      await display.close()
      rmSync(scratch, { recursive: true, force: true })
    },
  }
}

/**
 * If this process runs as root, returns the account in SWARMDECK_E2E_USER. The default is `nobody`, which
 * exists on every Linux system. Returns null if this process does not run as root.
 */
function findNonRootUser(): DesktopSession['user'] {
  if (process.getuid?.() !== 0) return null
  const name = process.env.SWARMDECK_E2E_USER || 'nobody'
  const id = (flag: string): number => Number(execFileSync('id', [flag, name], { encoding: 'utf8' }))
  return { uid: id('-u'), gid: id('-g') }
}

function writeUserNameScript(folder: string, userName: string): string {
  const path = join(folder, 'userName.cjs')
  const script = `const os = require('node:os')
const info = { ...os.userInfo(), username: ${JSON.stringify(userName)} }
os.userInfo = () => info
require('node:module').syncBuiltinESMExports()
`
  writeFileSync(path, script, { mode: 0o644 })
  return path
}

const quoteForShell = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`
