// `npm run dev [-- --port 7781 --data DIR]`: runs the browser host from source, with the demo swarm.
// Renderer changes are hot-reloaded. A change to the main process code restarts the browser host, and the
// page reconnects.
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createServer as createSocketServer } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { createServer, type Plugin } from 'vite'
import { renderer } from '../electron.vite.config.ts'
import { endingWithParent } from '#core/platform/endWithParent.mjs'
import { root } from './nodeVersion.mjs'

const { values } = parseArgs({
  options: {
    port: { type: 'string', default: '7781' },
    // Use a separate data folder, so that code under development cannot damage the developer's real database.
    data: { type: 'string', default: join(root, '.swarmdeck', 'dev') },
  },
})
const loopback = '127.0.0.1'
const token = randomBytes(32).toString('base64url')
const nonce = randomBytes(16).toString('base64')
const hostPort = await findFreePort()
const host = `http://${loopback}:${hostPort}`

/** Vite's inline script needs a nonce. The rest of the content security policy is the same as in production. */
const allowNonce: Plugin = {
  name: 'allow-nonce',
  transformIndexHtml: (html) => html.replace("script-src 'self'", `script-src 'self' 'nonce-${nonce}'`),
}
const viteServer = await createServer({
  ...renderer,
  configFile: false,
  root: join(root, 'src', 'renderer'),
  plugins: [...renderer.plugins, allowNonce],
  html: { cspNonce: nonce },
  logLevel: 'warn',
  server: {
    host: loopback,
    port: Number(values.port),
    // Forward API requests to the browser host. Source files in the renderer's `api` folder have the same URL
    // prefix, so paths that contain a dot are left to Vite.
    proxy: {
      '/wire': { target: host, ws: true },
      '^/(api|metrics)(/[^.]*)?$': { target: host },
    },
  },
})
await viteServer.listen()
const address = viteServer.httpServer?.address()
const pagePort = typeof address === 'object' ? address?.port : undefined

const hostProcess = spawn(
  process.execPath,
  [
    '--watch',
    '--watch-preserve-output',
    join(root, 'src', 'main', 'headless.ts'),
    '--demo',
    `--port=${hostPort}`,
    `--token=${token}`,
    `--data=${values.data}`,
  ],
  { env: { ...process.env, ...endingWithParent }, stdio: ['ignore', 'pipe', 'inherit'] },
)
let starts = 0
createInterface({ input: hostProcess.stdout }).on('line', (line) => {
  if (!line.startsWith('Swarmdeck is ready at')) return
  starts += 1
  if (starts > 1) console.log('The host has restarted.')
  else void printUrl()
})

/** Prints the URL to open in a browser: the page that the browser host redirects `/` to. */
async function printUrl(): Promise<void> {
  const { headers } = await fetch(host, { redirect: 'manual' })
  const route = headers.get('location') ?? '/'
  console.log(`Swarmdeck is ready at http://${loopback}:${pagePort}${route}#token=${token}`)
}
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    hostProcess.kill('SIGTERM')
    void viteServer.close()
  })
}
hostProcess.on('exit', (code) => process.exit(code ?? 0))

async function findFreePort(): Promise<number> {
  const server = createSocketServer().listen(0, loopback)
  await new Promise((resolve) => server.once('listening', resolve))
  const bound = server.address()
  await new Promise((resolve) => server.close(resolve))
  return typeof bound === 'object' && bound !== null ? bound.port : 0
}
