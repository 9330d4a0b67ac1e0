// “What changed last Tuesday?” and “Do we need a bigger server?”
import { join } from 'node:path'
import { openBlockFile } from '../../src/main/features/metrics/history/historyDatabase.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const STACK = `
x-service: &service
  image: registry.lab:5000/web:1.0
  stop_grace_period: 1s
services:
  web: { <<: *service, secrets: [token] }
  api: { <<: *service, secrets: [token] }
  cron: *service
secrets:
  token: { external: true, name: diary_token }
`
const SLOW = { timeout: 90_000 }

/** The value of a date field, in the local time zone. */
const toDay = (daysAgo: number): string => new Date(Date.now() - daysAgo * DAY_MS).toLocaleDateString('sv')

export async function findWhatChanged(inherited: Inherited): Promise<void> {
  inherited.sh('node1', 'docker secret create diary_token -', 'first value')
  inherited.deploy('diary', STACK)
  const screen = await inherited.open('secrets/secret/diary_token')
  const dialog = new ActionDialog(screen.page)
  await screen.button('Rotate…').click()
  await dialog.field('Value').fill('second value')
  await dialog.confirm('Rotate diary_token')
  await screen.operations.expectDone('Rotating diary_token')
  inherited.sh('node1', 'docker service scale -d diary_web=0; docker service rm diary_cron')

  await screen.go('Activity')
  const rows = screen.main.getByRole('listitem')
  const rotation = rows.filter({ hasText: 'Rotated diary_token' })
  const outside = rows.filter({ hasText: /1 service updated, 1 service removed/ })
  const expectRows = async () => {
    await expect(outside).toHaveCount(1, SLOW)
    await expect(outside).not.toContainText('by ')
    await expect(rotation).toContainText(/\d events\s*by /)
    await expect(
      rows.filter({ hasText: /diary_api|diary_token_v2 was|swarmdeck-/ }).filter({ hasNotText: 'Rotated' }),
    ).toHaveCount(0)
  }
  await expectRows()
  await screen.main.getByLabel('Date').fill(toDay(7))
  await expect(screen.main).toContainText('No activity until then')
  await screen.main.getByLabel('Date').fill(toDay(0))
  await expectRows()
  await rotation.getByRole('button', { name: /events/ }).click()
  await expect(screen.main).toContainText(/diary_api was updated: .*secret diary_token_v2 added/)
  await expect(screen.main).not.toContainText('0444')
}

export async function readYearOfPeaks(inherited: Inherited): Promise<void> {
  const nodeId = inherited.sh('node2', `docker info --format '{{.Swarm.NodeID}}'`)
  const screen = await inherited.open(`nodes/${nodeId}?tab=metrics`)
  const disk = screen.main.getByRole('region', { name: 'Disk', exact: true })
  await expect(disk).toContainText(/\d \wiB of/, SLOW)
  await expect(screen.region('Disk usage')).toContainText('Images', SLOW)

  // One recorded day from ten months ago, on which the disk held 9 TiB for a quarter of an hour.
  const [, connectionId = ''] = /([^/]+)\/nodes\//.exec(screen.page.url()) ?? []
  const values = new Float32Array(5 * 96).fill(1).fill(9 * 2 ** 40, 400, 401)
  const start = (Math.floor(Date.now() / DAY_MS) - 300) * DAY_MS
  const file = openBlockFile(join(inherited.swarmdeck.data, 'swarmdeck.metrics.db'), 2 ** 28)
  file.write(connectionId, [
    { key: { kind: 'node', name: nodeId, owner: '', nodeId: '' }, grain: 2, start, values },
  ])
  // The next write reduces the expired day to its peaks.
  file.write(connectionId, [])
  file.close()

  await screen.main.getByText('1 year', { exact: true }).click()
  await expect(disk).toContainText('daily peak')
  await expect(disk.getByRole('cell').last()).toHaveText(/^9(\.0)? TiB$/)
  await expect(disk.getByText(/^not recorded from/)).not.toHaveCount(0)
}

/** Powers off the only manager, so run it last. */
export async function readMetricsInOutage(inherited: Inherited): Promise<void> {
  const screen = await inherited.open('services/diary_api')
  await expect(screen.main).toContainText(/\d \wiB/, SLOW)
  await inherited.machines.lab('kill', 'node1')
  await expect(screen.page.getByText(/Reconnecting/).first()).toBeVisible(SLOW)
  await screen.tab('Metrics').click()
  await expect(screen.region('Memory').getByRole('cell').last()).toHaveText(/\d \wiB/)
}
