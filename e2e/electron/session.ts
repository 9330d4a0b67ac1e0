// Everything that tests and benchmarks need to start Electron with its sandbox on: the runtime, a display and a user.
// The lab needs root, but Chromium's sandbox does not work as root, so Electron is started as a non-root user.
import { type ChildProcessWithoutNullStreams, execFileSync, spawn, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative } from 'node:path'
import { endingWithParent } from '../../src/main/core/platform/endWithParent.mjs'
import { plainEnvironment } from '../fixtures/host.ts'
import { openDisplay } from './display.ts'
import { type ElectronRuntime, obtainRuntime } from './runtime.ts'

const projectDir = join(import.meta.dirname, '..', '..')

/** Virtual displays have no usable GPU, and without this flag no frame is drawn there. */
export const electronFlags = ['--disable-gpu']

export interface DesktopSession {
  readonly runtime: ElectronRuntime
  /** The non-root user who runs Electron. Null if Electron runs as the current user. */
  readonly user: { readonly uid: number; readonly gid: number } | null
  /** The built app, to pass to Electron as its first argument. Build before you start the session. */
  readonly appDir: string
  /** The `executablePath` for Playwright's `_electron.launch`. Undefined on Windows, where the default works. */
  readonly playwrightExecutable: string | undefined
  /** An empty folder that the session's user can write to. It lasts until `close`. */
  readonly cacheDir: string
  /** Returns the environment variables for running a program on the session's display with the given home folder. */
  environment(home: string): Record<string, string>
  /** Makes the session's user the owner of these files and folders. */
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

/** Rejects with the reason if Electron cannot run on this machine. */
export async function startDesktopSession(): Promise<DesktopSession> {
  const original = await obtainRuntime()
  const user = findOrdinaryUser()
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
  // Playwright injects its loader only if it finds Electron itself. Without the loader, a launch sometimes hangs.
  const playwrightDir = dirname(createRequire(import.meta.url).resolve('playwright-core/package.json'))
  const loader = makeReadable(join(playwrightDir, 'lib', 'server', 'electron', 'loader.js'))
  const asUser =
    user === null ? [] : ['setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--clear-groups']
  const launcher = join(scratch, 'electron')
  const command = [...asUser, executable, '-r', loader].map(quoteForShell).join(' ')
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
 * Returns the `nobody` account if this process runs as root, and null otherwise. That account exists on
 * every Linux system, so the tests need not create one.
 */
function findOrdinaryUser(): DesktopSession['user'] {
  if (process.getuid?.() !== 0) return null
  const name = process.env.SWARMDECK_E2E_USER || 'nobody'
  const id = (flag: string): number => Number(execFileSync('id', [flag, name], { encoding: 'utf8' }))
  return { uid: id('-u'), gid: id('-g') }
}

const quoteForShell = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`
