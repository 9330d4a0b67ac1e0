import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { isOnPath } from '../../../../scripts/lab/debianPackages.ts'
import { createCertificate } from '#testing/alerts/smtpServer.ts'

const UNTRUSTED = 'DEPTH_ZERO_SELF_SIGNED_CERT'
// Only on Linux does a variable select the system's certificates.
const canRun = process.platform === 'linux' && isOnPath('openssl')

it.runIf(canRun).each([
  ['trusts an authority of the system', 'SSL_CERT_FILE', '200'],
  ['still trusts NODE_EXTRA_CA_CERTS', 'NODE_EXTRA_CA_CERTS', '200'],
  ['rejects an unknown authority', 'UNUSED', UNTRUSTED],
])('%s', async (_, variable, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'authority-'))
  const { key, cert, certPath } = createCertificate(folder)
  const server = createServer({ key, cert }, (_request, response) => response.end()).listen(0, '127.0.0.1')
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  await once(server, 'listening')
  const { port } = z.object({ port: z.number() }).parse(server.address())
  const script = `import { trustSystemCertificates } from ${JSON.stringify(new URL('systemCertificates.ts', import.meta.url))}
    trustSystemCertificates()
    console.log(await fetch('https://127.0.0.1:${port}').then(({ status }) => status, ({ cause }) => cause.code))`

  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], {
    env: { [variable]: certPath },
  })

  expect(stdout.trim()).toBe(expected)
})
