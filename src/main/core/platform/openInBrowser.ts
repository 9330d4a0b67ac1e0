// Opens a URL in the user's browser. The URL contains a token, so it must not appear on a command line,
// which other accounts can read. Instead, the browser opens a private file that redirects to the URL.
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellLine } from '#shared/text/shellQuote.ts'
import { planSpawn, type Command } from './processes.ts'

/** A browser that fails to start is ignored, because the URL is already printed in the terminal. */
export function openInBrowser(address: string): void {
  const opener = openerFor(process.platform, process.env)
  if (opener === null) return
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-'))
  const page = join(folder, 'open.html')
  writeFileSync(page, buildRedirectPage(address), { mode: 0o600 })
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  const { file, args, windowsVerbatimArguments } = planSpawn(opener(page), { env: process.env })
  // Use `spawn` instead of `startProcess`, because the browser outlives Swarmdeck and must not share its pipes.
  spawn(file, args, { stdio: 'ignore', detached: true, windowsHide: true, windowsVerbatimArguments })
    .on('error', () => undefined)
    .unref()
}

interface LocalSystem {
  /** The OS user name. */
  readonly user: string
  readonly platform: NodeJS.Platform
  readonly env: NodeJS.ProcessEnv
}

/**
 * Returns the `ssh -L` command that a remote user runs on their own computer to reach `address`. Returns null
 * if the user is local.
 * The user counts as remote if SSH_CONNECTION is set or if there is no display. The display is checked
 * because `sudo` and `tmux` can hide SSH_CONNECTION.
 */
export function buildPortForwardCommand(
  address: URL,
  { user, platform, env }: LocalSystem,
  fallbackAddress = guessExternalAddress(),
): string | null {
  const [, , server = fallbackAddress, sshPort = '22'] = (env.SSH_CONNECTION ?? '').split(' ')
  if (env.SSH_CONNECTION === undefined && openerFor(platform, env) !== null) return null
  const portArgs = sshPort === '22' ? [] : ['-p', sshPort]
  return shellLine(['ssh', '-L', `${address.port}:${address.host}`, ...portArgs, `${user}@${server}`])
}

/** The address that other computers are most likely to use to reach this computer. */
function guessExternalAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  return all.find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? hostname()
}

type Opener = (file: string) => Command

/** The command that opens a file in the default browser, or null if there is no display. */
export function openerFor(platform: NodeJS.Platform, env: NodeJS.ProcessEnv): Opener | null {
  if (platform === 'darwin') return (file) => ['open', file]
  if (platform === 'win32') return (file) => ({ shell: `start "" "${file}"` })
  const display = (env.DISPLAY ?? '') + (env.WAYLAND_DISPLAY ?? '')
  return display === '' ? null : (file) => ['xdg-open', file]
}

export function buildRedirectPage(address: string): string {
  const safe = address.replace(/[&"<>]/g, (each) => `&#${each.charCodeAt(0)};`)
  return `<!doctype html><meta charset="utf-8"><title>Swarmdeck</title><meta http-equiv="refresh" content="0;url=${safe}"><a href="${safe}">Open Swarmdeck</a>\n`
}
