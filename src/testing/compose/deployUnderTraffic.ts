// Takes a site with one task through good and broken deploys, while a client sends five requests a second.
import http, { type RequestOptions } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { expect, onTestFinished } from 'vitest'
import type { Terminal } from '../../cli/stack/terminal.ts'
import { eventually } from '../lab/eventually.ts'
import { createProjectFolder } from '../stacks/projectFolder.ts'

const REQUEST_INTERVAL_MS = 200
const REQUEST_TIMEOUT_MS = 10_000
/** Covers the old task's exit. */
const SETTLE_MS = 4000

// The server needs two seconds to start, and exits at once on SIGTERM, even during a request.
const Dockerfile = `FROM registry.lab:5000/web:1.0
COPY version /www/version
HEALTHCHECK --interval=3s --start-period=20s CMD ! grep -q unhealthy /www/version && wget -qO- 127.0.0.1/version
CMD ["sh", "-c", "sleep 2; grep -q crash /www/version && exit 3; trap 'kill $!; exit' TERM; busybox httpd -f -p 80 -h /www & wait"]
`

/** Resolves to the version that responded, or to the error. */
const request = (site: RequestOptions): Promise<string> =>
  new Promise<string>((resolve, reject) => {
    const options = {
      ...site,
      path: '/version',
      agent: false,
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    }
    http
      .get(options, (response) =>
        resolve(
          text(response).then((body) => (response.statusCode === 200 ? body : `${response.statusCode}`)),
        ),
      )
      .on('error', reject)
  }).catch(String)

/** @param compose a project whose service `web` has `build: .` */
export async function deployUnderTraffic(compose: string, terminal: Partial<Terminal>, site: RequestOptions) {
  const project = createProjectFolder(
    'shop',
    { 'compose.yaml': compose, Dockerfile, version: 'v1' },
    terminal,
  )
  const first = await project.run('up --timeout 15m')
  expect(first.code, first.err).toBe(0)
  expect.soft(await request(site), 'right after the first deploy').toBe('v1')
  await eventually(async () => expect(await request(site)).toBe('v1'), 60_000)

  const responses: Promise<string>[] = []
  const client = setInterval(() => responses.push(request(site)), REQUEST_INTERVAL_MS)
  onTestFinished(() => clearInterval(client))
  let serving = 'v1'
  // The second `crash` repeats the deploy without a change, and the second `v3` reverts the files.
  for (const version of ['v2', 'v3', 'crash', 'crash', 'v3', 'unhealthy', 'v4']) {
    project.write({ version })
    const { code, out, err } = await project.run('up --timeout 15m')
    const isGood = version.startsWith('v')
    if (isGood) serving = version
    expect.soft(code, out + err).toBe(isGood ? 0 : 1)
    expect.soft(err.includes('Rolled back: web'), out + err).toBe(!isGood)
    expect.soft(out + err).not.toMatch(/ down\b|changed since/)
    expect.soft(await request(site), `right after ${version}`).toBe(serving)
    await pause(SETTLE_MS)
    const all = await Promise.all(responses.splice(0))
    const lost = all.filter((response) => !/^v\d$/.test(response))
    process.stdout.write(`${version}: lost ${lost.length} of ${all.length} requests\n`)
    expect.soft(lost, version).toEqual([])
    expect(all.length).toBeGreaterThan(10)
  }
}
