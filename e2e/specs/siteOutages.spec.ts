// Records an outage behind a Traefik and a stack that Swarmdeck never deployed, at the real check interval.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { proxyImage } from '#shared/network/proxyService.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { trustHosts } from '../fixtures/connect.ts'
import { expect, test } from '../fixtures/machines.ts'
import { Cluster } from '../pages/cluster.ts'

const QUIT_MS = 65_000
/** A check is due after a minute, and starts with the next poll. */
const RESOLUTION_MS = 70_000
const longTimeout = { timeout: 180_000 }

// The rule names the node's address, so that no DNS is needed.
const toStackFile = (address: string) => `services:
  traefik:
    image: ${proxyImage}
    entrypoint: [/traefik, --global.checkNewVersion=false, --providers.swarm.network=shop_default]
    command: [--providers.swarm.exposedByDefault=false, --providers.swarm.refreshSeconds=1, '--entryPoints.web.address=:80']
    ports: [{ target: 80, published: 80, mode: host }]
    volumes: [/var/run/docker.sock:/var/run/docker.sock]
    deploy: { endpoint_mode: dnsrr }
  web:
    image: registry.lab:5000/web:1.0
    entrypoint: [busybox, httpd, -f, -p, '80', -h, /site]
    volumes: [/site:/site]
    deploy:
      endpoint_mode: dnsrr
      labels:
        traefik.enable: 'true'
        traefik.http.routers.shop.rule: Host("${address}")
        traefik.http.services.shop.loadbalancer.server.port: '80'
`

// Specs have no site checks by default. The only site here is the lab's node.
test.use({ hosts: { hosts: 1, managers: 1 }, hostEnv: { SWARMDECK_SITE_CHECKS: 'on' } })

test(
  'an outage has its cause and duration, and the time without Swarmdeck is a gap',
  { tag: '@lab' },
  async ({ machines, swarmdeck }) => {
    test.skip(!hasTraefik, 'needs Traefik')
    test.setTimeout(900_000)
    const address = machines.address('node1')
    const send = (input: string | Uint8Array, ...args: string[]) =>
      execFileSync(join(import.meta.dirname, '../lab/lab.sh'), args, {
        env: { ...process.env, LAB: machines.folder },
        encoding: 'utf8',
        input,
      })
    const respondWith = (status: number): number => {
      const script = `#!/bin/sh\necho 'Status: ${status} Test'; echo; echo page\n`
      const install = 'cat >/tmp/page && install -D /tmp/page /site/cgi-bin/index.cgi'
      send(script, 'exec', 'node1', 'sh', '-c', install)
      return Date.now()
    }
    await makeTraefikImage(null, send)
    respondWith(200)
    send(
      toStackFile(address),
      'exec',
      'node1',
      'docker',
      'stack',
      'deploy',
      '--resolve-image=never',
      '-c',
      '-',
      'shop',
    )
    await expect
      .poll(() => fetch(`http://${address}`).then(({ status }) => status, String), longTimeout)
      .toBe(200)

    trustHosts(swarmdeck, machines, 'node1')
    const cluster = new Cluster(
      swarmdeck,
      await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') }),
    )
    let screen = await cluster.open('sites')
    const findSite = () => screen.table('Sites').row(address)
    const expectState = (state: string) =>
      expect(findSite().getByText(state, { exact: true })).toBeVisible(longTimeout)
    await expectState('Up')
    // Break the site just before its next check, and repair it just before a later one.
    await sleep(45_000)
    const brokenAt = respondWith(500)
    await expectState('Down')
    await sleep(42_000)
    const repairedAt = respondWith(200)
    await expectState('Up')
    await sleep(RESOLUTION_MS)

    await swarmdeck.restart()
    await sleep(QUIT_MS)
    screen = await cluster.open('sites')
    await findSite().getByText('Up', { exact: true }).click(longTimeout)
    const rows = screen.page.getByRole('grid', { name: 'Outages' }).getByRole('row')
    await expect(rows).toHaveText([/Start/, /Not watched/, /Responds with 500/], longTimeout)

    const readDurationMs = async (index: number): Promise<number> => {
      const text = await rows.nth(index).getByRole('gridcell').nth(1).innerText()
      const [, minutes, seconds = 0] = /^(\d+) min(?: (\d+) s)?$/.exec(text) ?? []
      return (Number(minutes) * 60 + Number(seconds)) * 1000
    }
    expect(await readDurationMs(1)).toBeGreaterThan(QUIT_MS)
    // Starting at the confirmation would lose 30 seconds.
    expect(Math.abs((await readDurationMs(2)) - (repairedAt - brokenAt))).toBeLessThan(20_000)
  },
)
