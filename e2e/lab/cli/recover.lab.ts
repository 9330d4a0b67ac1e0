// Releases that Docker accepts and the site check fails, behind a real Traefik.
import { expect, onTestFinished, test, vi } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

// Without IPVS, the lab needs dnsrr. The server ignores SIGTERM.
const toFiles = (check: string) => ({
  'compose.yaml': `services:
  web:
    build: .
    restart: always
    healthcheck: ${check}
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==manager] } }`,
  Dockerfile: `FROM registry.lab:5000/web:1.0
COPY --chmod=755 page /site/cgi-bin/index.cgi
COPY start /start
EXPOSE 8000
ENTRYPOINT ["sh", "/start"]`,
  start: 'exec busybox httpd -f -p 8000 -h /site',
  page: toPage('Good'),
})
const toPage = (text: string, status = '200 OK') => `#!/bin/sh\necho Status: ${status}; echo; echo ${text}\n`

test.skipIf(!canStartLab || !hasTraefik)(
  'a broken release is rolled back',
  { timeout: 1_200_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    const [send, node1] = [labInputFor(lab.folder), lab.address('node1')]
    await makeTraefikImage(
      await startAuthorities(send, lab.address('node2'), `${node1} shop.test blog.test`),
      send,
    )
    const terminal = labTerminal(lab, [1, 2])
    const shop = createProjectFolder('shop', toFiles('{ test: "true" }'), terminal)
    const blog = createProjectFolder('blog', toFiles('{ disable: true }'), terminal)
    const run = async (project: typeof shop, code: number, line: string) => {
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    const expectGood = async (domain: string) =>
      expect(await visitDomain(node1, domain)).toMatchObject({ status: 200, text: 'Good' })
    await run(shop, 0, 'up --domain web=shop.test --email ops@lab.test')
    await run(blog, 0, 'up --domain web=blog.test')
    await vi.waitFor(() => Promise.all(['shop.test', 'blog.test'].map(expectGood)), 60_000)

    async function failBehindHealthCheck(): Promise<void> {
      shop.write({ page: toPage('Bad', '500 Error') })
      expect(await run(shop, 1, 'up')).toMatch(/responded with 500 afterward.*swarmdeck rollback shop 1/s)
      const repeated = await run(shop, 1, 'up')
      expect(repeated).toContain('still responded with 500')
      await run(shop, 0, /run: swarmdeck (.*)/.exec(repeated)?.[1] ?? '')
      await expectGood('shop.test')
    }
    async function crashLate(): Promise<void> {
      blog.write({ start: 'busybox sleep 7; echo Migration failed; exit 3' })
      const output = await run(blog, 1, 'up --rollback-on-failure')
      expect(output).toMatch(/web is crashing.*code 3.*Migration failed.*was rolled back to revision 1/s)
      expect(output).not.toContain('Traefik labels')
      await expectGood('blog.test')
    }
    await Promise.all([failBehindHealthCheck(), crashLate()])
  },
)
