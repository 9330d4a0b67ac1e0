// Detects whether the desktop has a system tray. Some Linux desktops, such as plain GNOME, have no tray, but
// Electron still creates the icon without an error. Closing to the tray would then leave the app running but
// inaccessible.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { abortAfter } from '#shared/util/withTimeout.ts'

const TIMEOUT_MS = 2000

export async function hasSystemTray(platform: NodeJS.Platform, env: NodeJS.ProcessEnv): Promise<boolean> {
  if (platform !== 'linux') return true
  const found = await Promise.allSettled([hasStatusNotifierHost(env), hasXEmbedTray(env)])
  return found.some((result) => result.status === 'fulfilled' && result.value)
}

/** Detects a D-Bus tray, as used by KDE, Xfce, Cinnamon, Waybar and GNOME's AppIndicator extension. */
async function hasStatusNotifierHost(env: NodeJS.ProcessEnv): Promise<boolean> {
  const watcher = 'org.kde.StatusNotifierWatcher'
  const args = [
    '--session',
    '--print-reply',
    `--dest=${watcher}`,
    '/StatusNotifierWatcher',
    'org.freedesktop.DBus.Properties.Get',
    `string:${watcher}`,
    'string:IsStatusNotifierHostRegistered',
  ]
  const { stdout } = await promisify(execFile)('dbus-send', args, { env, timeout: TIMEOUT_MS })
  return stdout.includes('boolean true')
}

/**
 * Detects an older X11 tray, as used by i3bar and LXDE. Such a tray owns the X11 selection `_NET_SYSTEM_TRAY_S<screen>`.
 * No common command prints the owner of a selection, so this function queries the X server directly.
 */
async function hasXEmbedTray(env: NodeJS.ProcessEnv): Promise<boolean> {
  const [, display, screen = '0'] = /^:(\d+)(?:\.(\d+))?$/.exec(env.DISPLAY ?? '') ?? []
  if (display === undefined || env.XDG_SESSION_TYPE === 'wayland') return false
  const cookie = await readXCookie(env.XAUTHORITY ?? join(homedir(), '.Xauthority'), display)
  const socket = connect({ path: `/tmp/.X11-unix/X${display}`, signal: abortAfter(TIMEOUT_MS) })
  const read = async (bytes: number): Promise<Buffer> => {
    for (;;) {
      const chunk: unknown = socket.read(bytes)
      if (Buffer.isBuffer(chunk)) return chunk
      await once(socket, 'readable')
    }
  }
  socket.on('error', () => {})
  try {
    const scheme = Buffer.from(cookie.length > 0 ? COOKIE_SCHEME : '')
    // X11 connection setup request: little-endian byte order ('l'), protocol version 11.0, and the auth cookie.
    socket.write(
      Buffer.concat([encodeUint16s(0x6c, 11, 0, scheme.length, cookie.length, 0), pad(scheme), pad(cookie)]),
    )
    const setup = await read(8)
    if (setup[0] !== 1) return false
    await read(setup.readUInt16LE(6) * 4)
    // X11 InternAtom request (opcode 16). The high byte sets the only-if-exists flag.
    const name = Buffer.from(`_NET_SYSTEM_TRAY_S${screen}`)
    socket.write(Buffer.concat([encodeUint16s(0x0110, 2 + pad(name).length / 4, name.length, 0), pad(name)]))
    const atom = (await read(32)).subarray(8, 12)
    if (atom.readUInt32LE() === 0) return false
    // X11 GetSelectionOwner request (opcode 23).
    socket.write(Buffer.concat([encodeUint16s(23, 2), atom]))
    const reply = await read(32)
    return reply[0] === 1 && reply.readUInt32LE(8) !== 0
  } finally {
    socket.destroy()
  }
}

const COOKIE_SCHEME = 'MIT-MAGIC-COOKIE-1'

const encodeUint16s = (...values: number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value & 0xff, value >> 8]))
const pad = (bytes: Buffer): Buffer => Buffer.concat([bytes], Math.ceil(bytes.length / 4) * 4)

/**
 * Reads a display's cookie from an Xauthority file, or returns an empty buffer if there is none. Each entry has a
 * 16-bit address family and four fields, each prefixed with a 16-bit length.
 */
async function readXCookie(path: string, display: string): Promise<Buffer> {
  const file = await readFile(path).catch(() => Buffer.alloc(0))
  let offset = 0
  const field = (): Buffer => {
    const start = offset + 2
    offset = start + file.readUInt16BE(offset)
    return file.subarray(start, offset)
  }
  while (offset < file.length) {
    offset += 2
    const [_address, number, scheme, cookie] = [field(), field(), field(), field()]
    if (['', display].includes(number.toString()) && scheme.toString() === COOKIE_SCHEME) return cookie
  }
  return Buffer.alloc(0)
}
