// Screenshots of every sidebar page at three window sizes, with 5 and with 10,000 services.
import type { DesktopSession } from '../../e2e/electron/session.ts'
import { saveConnection } from '../../e2e/fixtures/browserHost.ts'
import { type Camera, waitForRender, withWindow } from './takeScreenshot.ts'

const swarms = [
  { nodes: 3, services: 5 },
  { nodes: 500, services: 10_000 },
] as const
/** Long enough for the large swarm to start and sync on a busy computer. */
const LOAD_TIMEOUT_MS = 600_000

export async function captureSizes(session: DesktopSession, camera: Camera): Promise<void> {
  for (const swarm of swarms) {
    await withWindow(session, async (open, { data }) => {
      const id = saveConnection(data, {
        name: `${swarm.services} services`,
        endpoint: { kind: 'demo', ...swarm },
      })
      const page = await open(`/c/${id}/overview`)
      page.setDefaultTimeout(LOAD_TIMEOUT_MS)
      await page.getByRole('region', { name: 'Nodes', exact: true }).waitFor()
      await waitForRender(page)
      for (const link of await page
        .getByRole('navigation', { name: 'Cluster pages' })
        .getByRole('link')
        .all()) {
        await link.click()
        await waitForRender(page)
        await page
          .getByRole('status', { name: /^(?:Reading|Loading)/ })
          .first()
          .waitFor({ state: 'hidden' })
        await waitForRender(page)
        const name = (await link.getAttribute('href'))?.split('/').at(-1)
        await camera.take(page, `${name}-${swarm.services}`, { narrow: true, largest: true })
      }
    })
  }
}
