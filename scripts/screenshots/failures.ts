// Screenshots of a server that is not in a swarm, a swarm without quorum and a locked swarm.
import type { Page } from '@playwright/test'
import { type Camera, waitForRender } from './takeScreenshot.ts'
import { goTo, longWait, type LabContext } from './labContext.ts'

/** The page must already show the overview of a server that is not in a swarm. */
export async function captureNoSwarm({ page, camera }: LabContext): Promise<void> {
  await page.getByRole('button', { name: 'Create a swarm…' }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'no-swarm')
  await page.getByRole('button', { name: 'Create a swarm…' }).click()
  await waitForRender(page)
  await camera.take(page, 'create-swarm')
  await cancelDialog(page)
  await page.getByRole('button', { name: 'Join a swarm…' }).click()
  await waitForRender(page)
  await camera.take(page, 'join-swarm')
}

async function cancelDialog(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog')
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await dialog.waitFor({ state: 'hidden' })
}

/**
 * Captures the cluster's certificates and a node's Details tab. These screenshots need a real swarm, because
 * the demo has no data for them.
 */
async function captureHostDetails(page: Page, clusterPath: string, camera: Camera): Promise<void> {
  await goTo(page, `${clusterPath}/cluster`)
  await page.getByRole('heading', { name: 'Cluster', exact: true }).waitFor(longWait)
  await page.waitForTimeout(6000)
  await camera.take(page, 'cluster-certificates')
  await goTo(page, `${clusterPath}/nodes`)
  const nodes = page.getByRole('grid', { name: 'Nodes', exact: true })
  await nodes.getByRole('link', { name: 'node2', exact: true }).click()
  await page.getByRole('tab', { name: 'Details' }).click()
  await page
    .getByText(/^overlay/)
    .first()
    .waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'node-machine')
  await page
    .getByRole('main')
    .getByRole('button', { name: /^More actions for/ })
    .click()
  await page.getByRole('menuitem', { name: /^Remove/ }).click()
  await page.getByRole('dialog').getByRole('list', { name: 'Warnings' }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'remove-manager')
  await cancelDialog(page)
  await goTo(page, `${clusterPath}/overview`)
}

/**
 * Captures a swarm without quorum by powering off two managers. Then restores quorum, turns on autolock and
 * restarts Docker to capture a locked swarm. The page must already show the overview of a swarm with three
 * managers.
 */
export async function captureFailures({ page, machines, camera }: LabContext): Promise<void> {
  await page.getByRole('heading', { name: /problem/ }).waitFor(longWait)
  const clusterPath = /#(\/c\/[^/]+)/.exec(page.url())?.[1] ?? ''
  await captureHostDetails(page, clusterPath, camera)
  await machines.lab('kill', 'node2')
  await machines.lab('kill', 'node3')
  await page.getByRole('heading', { name: /lost quorum/ }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'quorum-lost')
  await goTo(page, `${clusterPath}/cluster/recovery`)
  await waitForRender(page)
  await page.getByText('Checking each manager').waitFor({ state: 'hidden', ...longWait })
  await waitForRender(page)
  await camera.take(page, 'recovery', { narrow: true })

  await machines.lab('start', 'node2')
  await machines.exec(
    'node1',
    'bash',
    '-c',
    'for i in $(seq 60); do docker swarm update --autolock=true >/dev/null 2>&1 && break; sleep 1; done; service docker restart',
  )
  await goTo(page, `${clusterPath}/overview`)
  await page.getByRole('heading', { name: /is locked$/ }).waitFor(longWait)
  await waitForRender(page)
  await camera.take(page, 'locked')
}
