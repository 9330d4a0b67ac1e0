// Tests the isolation of the desktop app's pages. The modules share one file, because they share the Electron mock.
import { EventEmitter } from 'node:events'
import { ipcMain, protocol, session, shell } from 'electron'
import { afterEach, expect, it, vi, type Mock } from 'vitest'
import { stub } from '#testing/stub.ts'
import { openInBrowser } from './dialogs.ts'
import { acceptIpcTransports } from './ipcTransport.ts'
import { configureSession, restrictNavigation, SECURE_PREFERENCES } from './sessionSecurity.ts'
import { Windows } from './windows.ts'

vi.mock('electron', async () => {
  const events = await import('node:events')
  const methods = (names: string) =>
    Object.fromEntries(names.split(' ').map((name) => [name, vi.fn<() => Promise<void>>(async () => {})]))
  return {
    ipcMain: new events.EventEmitter(),
    nativeTheme: {},
    BrowserWindow: class {
      readonly webContents = createPage()
      readonly options: object
      constructor(options: object) {
        this.options = options
      }
      removeMenu() {}
      async loadURL() {}
    },
    protocol: methods('handle'),
    shell: methods('openExternal'),
    session: {
      defaultSession: methods(
        'setSpellCheckerLanguages setPermissionRequestHandler setPermissionCheckHandler setDevicePermissionHandler',
      ),
    },
  }
})

afterEach(() => {
  ipcMain.removeAllListeners()
  vi.clearAllMocks()
})

const APP = 'app://swarmdeck/index.html'
const FOREIGN = ['https://example.invalid/', 'app://swarmdeck.invalid/', 'file:///index.html']

function createPage(url = APP) {
  const page = {
    mainFrame: { url },
    isDestroyed: () => false,
    send() {},
    setWindowOpenHandler: vi.fn<(handler: (details: object) => unknown) => void>(),
  }
  return Object.assign(new EventEmitter(), page)
}

it.each<readonly [string, string, object, unknown, number]>([
  ['the app’s main frame', APP, {}, 'text', 1],
  ['another window', APP, { sender: createPage() }, 'text', 0],
  ['a subframe', APP, { senderFrame: { url: APP } }, 'text', 0],
  ['a destroyed frame', APP, { senderFrame: null }, 'text', 0],
  ['the app, if it is not text', APP, {}, {}, 0],
  ...FOREIGN.map((url) => [url, url, {}, 'text', 0] as const),
])('serves a message from %s only if it is trusted', (_, url, event, frame, served) => {
  const page = createPage(url)
  const serve = vi.fn<() => Promise<void>>(async () => {})
  acceptIpcTransports(stub(page), serve, () => {})
  ipcMain.emit('swarmdeck:frame', { sender: page, senderFrame: page.mainFrame, ...event }, 'session', frame)
  expect(serve).toHaveBeenCalledTimes(served)
})

it('keeps a page inside the app', () => {
  const page = createPage()
  restrictNavigation(stub(page), () => {})
  const isPrevented = (name: string, url: string, isMainFrame = true): boolean => {
    const event = Object.assign(new Event(name, { cancelable: true }), { url, isMainFrame })
    page.emit(name, event)
    return event.defaultPrevented
  }
  for (const name of ['will-navigate', 'will-redirect'])
    expect([APP, ...FOREIGN].filter((url) => !isPrevented(name, url))).toEqual([APP])
  expect(isPrevented('will-frame-navigate', APP, false)).toBe(true)
  expect(isPrevented('will-attach-webview', APP)).toBe(true)
  expect(page.setWindowOpenHandler.mock.lastCall?.[0]({ url: APP })).toEqual({ action: 'deny' })
})

it('grants only clipboard writes, and serves files only to the app', () => {
  configureSession(() => ({ body: Buffer.from(''), headers: { 'content-security-policy': 'strict' } }))
  const setters = stub<Record<string, Mock>>(session.defaultSession)
  const handlerOf = (setter: string) =>
    stub<(...args: unknown[]) => unknown>(setters[setter]?.mock.lastCall?.[0])
  for (const [permission, url, isGranted] of [
    ['clipboard-sanitized-write', APP, true],
    ['clipboard-sanitized-write', FOREIGN[1], false],
    ['clipboard-read', APP, false],
  ]) {
    const respond = vi.fn<() => void>()
    handlerOf('setPermissionRequestHandler')(null, permission, respond, { requestingUrl: url })
    expect(respond).toHaveBeenCalledWith(isGranted)
    expect(handlerOf('setPermissionCheckHandler')(null, permission, url)).toBe(isGranted)
  }
  expect(handlerOf('setDevicePermissionHandler')()).toBe(false)
  const serve = stub<(request: object) => Response>(vi.mocked(protocol).handle.mock.lastCall?.[1])
  expect(serve({ url: APP }).headers.get('content-security-policy')).toBe('strict')
  expect(serve({ url: FOREIGN[1] }).status).toBe(404)
})

it('isolates every window from Node.js and restricts its navigation', () => {
  const window = new Windows(stub({ dataDir: '/nonexistent', outDir: '' })).showNotice('')
  expect(window).toMatchObject({ options: { webPreferences: SECURE_PREFERENCES } })
  expect(window.webContents.listenerCount('will-navigate')).toBe(1)
  const enabled = Object.entries(SECURE_PREFERENCES).flatMap(([name, isOn]) => (isOn ? name : []))
  expect(enabled).toEqual(['contextIsolation', 'sandbox', 'webSecurity'])
})

it('opens only web addresses in the browser', async () => {
  for (const url of [...FOREIGN, 'ssh://example.invalid', 'not a URL'])
    await openInBrowser(url, () => stub({}))
  expect(vi.mocked(shell).openExternal.mock.calls).toEqual([[FOREIGN[0]]])
})
