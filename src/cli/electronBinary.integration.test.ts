// Runs Electron's real install script against one local server, which acts as the mirror and the proxy.
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { downloadElectron, findElectronPackage } from './electronBinary.ts'

async function start() {
  const installed = findElectronPackage() ?? ''
  const folder = mkdtempSync(join(tmpdir(), 'electron-'))
  for (const name of ['install.js', 'package.json', 'checksums.json'])
    copyFileSync(join(installed, name), join(folder, name))
  const server = createServer((_, response) => response.writeHead(404).end()).listen(0, '127.0.0.1')
  server.on('connect', (_, socket) => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n'))
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  await once(server, 'listening')
  const host = `127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`
  const download = (mirror: string, env: NodeJS.ProcessEnv = {}) =>
    downloadElectron(folder, {
      NODE_PATH: dirname(installed),
      ELECTRON_MIRROR: mirror,
      electron_config_cache: folder,
      ...env,
    })
  return { folder, host, download }
}

it.each(['HTTPS_PROXY', 'npm_config_https_proxy', 'npm_config_proxy'])(
  'uses the proxy in %s, and reports its response',
  async (variable) => {
    const { host, download } = await start()
    expect(await download(`https://${host}/`, { [variable]: `http://${host}` })).toMatch(/Proxy.*407/)
  },
)

it('connects directly without a proxy, or if the mirror is exempt', async () => {
  const { host, download } = await start()
  const proxy = { HTTP_PROXY: `http://${host}` }
  for (const env of [{}, { ...proxy, NO_PROXY: '127.0.0.1' }, { ...proxy, npm_config_noproxy: '127.0.0.1' }])
    expect(await download(`http://${host}/`, env)).toContain('404 (Not Found)')
})

it('omits the password of a mirror from the reason', async () => {
  const { host, download } = await start()
  expect(await download(`http://me:hunter2@${host}/`)).toContain(`http://${host}/`)
})

it('reports nothing after a successful download', async () => {
  const { folder, host, download } = await start()
  writeFileSync(join(folder, 'install.js'), 'console.error("A warning")')
  expect(await download(`http://${host}/`)).toBeNull()
})
