// Replaces a lab's registry with one that fails every manifest request.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'

const SERVER = `
const [host, status] = process.argv.slice(1)
const error = status === '429'
  ? { code: 'TOOMANYREQUESTS', message: 'You have reached your pull rate limit.' }
  : { code: 'UNAVAILABLE', message: 'service unavailable' }
const server = require('node:http').createServer(({ url }, response) => {
  response.writeHead(url === '/v2/' ? 200 : Number(status), {
    'Content-Type': 'application/json',
    'Docker-Distribution-Api-Version': 'registry/2.0',
  })
  response.end(JSON.stringify(url === '/v2/' ? {} : { errors: [error] }))
})
// The stopped registry may still hold the port.
server.on('error', () => setTimeout(() => server.listen(5000, host), 100))
server.listen(5000, host, () => console.log('ready'))
process.stdin.resume().on('end', () => process.exit())
`

/** Returns a function that restores the real registry. */
export async function failRegistry(
  { folder, net }: { readonly folder: string; readonly net: string },
  status: 429 | 503 | 'closed',
): Promise<() => Promise<void>> {
  const control = async (command: string): Promise<void> => {
    const env = { ...process.env, LAB: folder }
    await promisify(execFile)(join(import.meta.dirname, 'lab.sh'), ['registry', command], { env })
  }
  await control('stop')
  if (status === 'closed') return () => control('start')
  const name = /^NAME=(\w+)$/m.exec(readFileSync(join(folder, 'settings'), 'utf8'))?.[1]
  const args = [`--net=/run/netns/${name}-switch`, process.execPath, '-e', SERVER, `${net}.2`, String(status)]
  const server = spawn('nsenter', args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(server, 'exit')
  await once(server.stdout, 'data', { signal: AbortSignal.timeout(30_000) })
  return async () => {
    server.stdin.end()
    await exited
    await control('start')
  }
}
