// Takes a site with one task through good and broken deploys, while a client sends five requests a second.
import type { RequestOptions } from 'node:https'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import type { Terminal } from '../../cli/stack/terminal.ts'
import { eventually } from '../lab/eventually.ts'
import { createProjectFolder, type Files } from '../stacks/projectFolder.ts'
import { isLost, requestVersion, startTraffic } from './siteTraffic.ts'

/** Covers the exit of an old task that handles SIGTERM. Any other one is killed during the next deploy. */
const SETTLE_MS = 4000

/** A server with a check in its image. It needs two seconds to start, and exits at once on SIGTERM, even during a request. */
export const checkedServer: Files = {
  version: 'v1',
  Dockerfile: `FROM registry.lab:5000/web:1.0
COPY version /www/version
HEALTHCHECK --interval=3s --start-period=20s CMD ! grep -q unhealthy /www/version && wget -qO- 127.0.0.1/version
CMD ["sh", "-c", "sleep 2; grep -q crash /www/version && exit 3; trap 'kill $!; exit' TERM; busybox httpd -f -p 80 -h /www & wait"]
`,
}

interface TrafficOptions {
  readonly name: string
  /** A project whose service `web` responds with the file `version`. */
  readonly files: Files
  readonly terminal: Partial<Terminal>
  readonly site: RequestOptions
  /** The value of `--domain` for the first deploy. */
  readonly domain?: string
}

/** Runs the first deploy, and returns a function that deploys versions. Only those that start with `v` work. */
export async function startSite({ name, files, terminal, site, domain }: TrafficOptions) {
  const project = createProjectFolder(name, files, terminal)
  const first = await project.run(
    `up --timeout 15m${domain ? ` --domain ${domain} --email ops@lab.test` : ''}`,
  )
  expect(first.code, first.out + first.err).toBe(0)
  expect.soft(await requestVersion(site), 'right after the first deploy').toBe('v1')
  await eventually(async () => expect(await requestVersion(site)).toBe('v1'), 60_000)

  return async function deployUnderTraffic(...versions: string[]): Promise<void> {
    const traffic = startTraffic(site)
    onTestFinished(traffic.stop)
    let serving = 'v1'
    for (const version of versions) {
      project.write({ version })
      const { code, out, err } = await project.run('up --timeout 15m')
      const isGood = version.startsWith('v')
      if (isGood) serving = version
      expect.soft(code, out + err).toBe(isGood ? 0 : 1)
      expect.soft(err.includes('Rolled back: web'), out + err).toBe(!isGood)
      expect.soft(out + err).not.toMatch(/ down\b|changed since/)
      expect.soft(await requestVersion(site), `right after ${version}`).toBe(serving)
      await pause(SETTLE_MS)
      const all = await traffic.take()
      const lost = all.filter(isLost).map(({ response }) => response)
      process.stdout.write(`${name}, ${version}: lost ${lost.length} of ${all.length} requests\n`)
      expect.soft(lost, version).toEqual([])
      expect(all.length).toBeGreaterThan(10)
    }
    traffic.stop()
  }
}
