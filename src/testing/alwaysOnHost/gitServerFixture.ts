// Serves a private Git repository over HTTP, at an address that the nodes of the test swarm can reach.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'

/** @param credentials the credentials that clients must send, as `USER:TOKEN` */
export async function startGitServer(host: string, credentials: string) {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-served-'))
  const git = (...args: string[]): void =>
    void execFileSync('git', ['-C', folder, '-c', 'user.name=mia', '-c', 'user.email=mia@localhost', ...args])
  git('init', '-q')
  const server = createServer((request, response) => {
    if (request.headers.authorization !== `Basic ${btoa(credentials)}`) {
      response.writeHead(401, { 'www-authenticate': 'Basic' }).end()
      return
    }
    const isDiscovery = request.method === 'GET'
    const options = ['--stateless-rpc', ...(isDiscovery ? ['--advertise-refs'] : [])]
    const env = { ...process.env, GIT_PROTOCOL: 'version=2' }
    const child = spawn('git', ['upload-pack', ...options, folder], { env })
    response.setHeader(
      'content-type',
      `application/x-git-upload-pack-${isDiscovery ? 'advertisement' : 'result'}`,
    )
    request.pipe(child.stdin)
    void buffer(child.stdout).then((output) => response.end(output))
  })
  await once(server.listen(0, host), 'listening')
  const address = server.address()
  return {
    folder,
    url: `http://${host}:${typeof address === 'object' ? address?.port : ''}/shop.git`,
    commit: (files: Readonly<Record<string, string>>): void => {
      for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text)
      git('add', '.')
      git('commit', '-qm', 'Change the stack')
    },
    close: (): void => {
      server.close()
      rmSync(folder, { recursive: true })
    },
  }
}
