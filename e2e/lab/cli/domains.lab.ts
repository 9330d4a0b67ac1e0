// Gives projects their domains with `up`, through a real Traefik and a test certificate authority.
import type * as Dns from 'node:dns/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

/** The DNS records that the commands see. */
const records = vi.hoisted(() => new Map<string, string>())
vi.mock('node:dns/promises', async (importOriginal) => {
  const dns = await importOriginal<typeof Dns>()
  const lookup = (host: string, options: { family?: number }) =>
    records.has(host) && options.family !== 6
      ? Promise.resolve({ address: records.get(host), family: 4 })
      : dns.lookup(host, options)
  return { ...dns, lookup }
})

// Without IPVS, the lab needs a host port and dnsrr.
const toFiles = (page: string, ports: string) => ({
  'compose.yaml': `services:
  web:
    build: .
    restart: always
    stop_grace_period: 1s
    ports: [${ports}]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==manager] } }`,
  Dockerfile: `FROM registry.lab:5000/web:1.0
RUN mkdir /site && echo ${page} >/site/index.html
EXPOSE 8000
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "8000", "-h", "/site"]`,
})

test.skipIf(!canStartLab || !hasTraefik)(
  'projects get domains with HTTPS',
  { timeout: 900_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    const [send, node1] = [labInputFor(lab.folder), lab.address('node1')]
    const hosts = `${node1} shop.test blog.test`
    await makeTraefikImage(await startAuthorities(send, lab.address('node2'), hosts), send)
    const terminal = labTerminal(lab, [1, 2])
    const shop = createProjectFolder(
      'shop',
      toFiles('Shop', '{ target: 8000, published: 80, mode: host }'),
      terminal,
    )
    const blog = createProjectFolder('blog', toFiles('Blog', ''), terminal)
    const run = async (project: typeof shop, code: number, line: string) => {
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    const expectSite = (domain: string, text: string, issuer = /Pebble/) =>
      vi.waitFor(
        async () =>
          expect(await visitDomain(node1, domain)).toEqual({
            status: 200,
            text,
            issuer: expect.stringMatching(issuer),
          }),
        { timeout: 60_000, interval: 500 },
      )

    // Traefik takes over port 80 from the service.
    await run(shop, 0, 'up')
    const first = await run(shop, 0, 'up --domain web=shop.test --email ops@lab.test')
    expect(first).toMatch(
      /is running.*No DNS record.*The route works on node1.*\nAddress: https:\/\/shop.test/,
    )
    await expectSite('shop.test', 'Shop')
    expect(await run(shop, 0, 'up')).toContain('No changes')

    // The remedy for a wrong port works.
    expect(await run(blog, 1, 'up --domain web:9000=blog.test')).toMatch(/listens on port 8000.*--domain/)
    await run(blog, 0, 'up --domain web:8000=blog.test')
    await expectSite('blog.test', 'Blog')
    await expectSite('shop.test', 'Shop')

    const docker = (...args: string[]) =>
      send('', 'exec', 'node1', 'sh', '-c', `docker ${args.join(' ')} 2>&1`)
    const readVersion = () => docker('service inspect --format {{.Version.Index}} blog_web')
    const listTasks = () => docker('service ps -q blog_web')
    async function deployWithWrongRecord(domain: string) {
      records.set(domain, lab.address('node2'))
      expect(await run(blog, 0, `up --domain web=${domain}`)).toMatch(/DNS points to node2.*--domain/)
      await vi.waitFor(
        () => expect(docker('service logs traefik')).toMatch(new RegExp(`ERR.*${domain}`)),
        60_000,
      )
      await expectSite(domain, 'Blog', /DEFAULT/)
    }
    function correctRecord(domain: string) {
      records.set(domain, node1)
      send(`${node1} ${domain}\n`, 'exec', 'node2', 'tee', '-a', '/etc/hosts')
    }

    // A repeated --domain requests the certificate, but only once the record is correct.
    await deployWithWrongRecord('late.test')
    const [version, tasks] = [readVersion(), listTasks()]
    expect(await run(blog, 0, 'up --domain web=late.test')).toContain('DNS points to node2')
    expect(await run(blog, 1, 'status blog')).toContain(`late.test A ${node1}`)
    expect(readVersion()).toBe(version)
    correctRecord('late.test')
    expect(await run(blog, 1, 'status blog')).toMatch(/No certificate yet[^]*--domain/)
    await run(blog, 0, 'up --domain web=late.test')
    await expectSite('late.test', 'Blog')
    expect(await run(blog, 0, 'status blog')).toContain('healthy')
    expect(await run(blog, 0, 'up')).toContain('No changes')
    expect(listTasks()).toBe(tasks)
    expect((await visitDomain(node1, 'blog.test')).status).toBe(404)

    // A running Swarmdeck needs no command.
    await deployWithWrongRecord('later.test')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [],
      true,
      { siteChecks: {} },
    )
    onTestFinished(async () => void (await app.close()))
    correctRecord('later.test')
    await vi.waitFor(() => expectSite('later.test', 'Blog'), 240_000)
    expect(listTasks()).toBe(tasks)
  },
)
