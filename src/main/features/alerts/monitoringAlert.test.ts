import { afterEach, beforeEach, expect, it } from 'vitest'
import {
  alerts,
  closeAlerts,
  cluster,
  nodes,
  openAlerts,
  setClusters,
  setNodesDown,
  startWithChannel,
  store,
} from '#testing/alerts/alertsFixture.ts'

beforeEach(openAlerts)
afterEach(closeAlerts)

it('sends and lists one alert while the database cannot be written', async () => {
  const { wait } = await startWithChannel()
  store.database.exec('PRAGMA query_only = ON')
  setNodesDown('w1')
  expect(await wait(10)).toEqual([
    expect.stringMatching(/^\[Swarmdeck\] Swarmdeck on .* cannot save its data$/),
  ])
  expect(alerts.store.listRecent('a')).toMatchObject([{ ruleId: 'monitoring', endedAt: null }])
  store.database.exec('PRAGMA query_only = OFF')
  expect(await wait(2)).toEqual([
    expect.stringMatching(/^\[Swarmdeck\] Resolved: Swarmdeck/),
    '[prod] w1 is down',
  ])
  expect(new Set(alerts.store.listRecent('a').map(({ id }) => id)).size).toBe(2)
})

it.each([0, 2])(
  'resolves the alert once if Swarmdeck restarts %d minutes after the disk has space',
  async (minutes) => {
    const { wait, restart, channel } = await startWithChannel()
    store.database.exec('PRAGMA query_only = ON')
    await wait(2)
    store.database.exec('PRAGMA query_only = OFF')
    await wait(minutes)
    restart()
    await wait(2)
    const since = channel.messages[0]?.alerts[0]?.since
    expect(channel.messages).toMatchObject([{ state: 'firing' }, { state: 'resolved', alerts: [{ since }] }])
  },
)

it('does not keep sending a message whose delivery cannot be recorded', async () => {
  const { wait } = await startWithChannel()
  setNodesDown('w1')
  await wait(1.1)
  store.database.exec("CREATE TRIGGER full BEFORE UPDATE ON alerts BEGIN SELECT raise(FAIL, 'full'); END")
  expect(await wait(1)).toEqual(['[prod] w1 is down'])
})

it('reports an error in the checks of one cluster, and still checks the others', async () => {
  const { wait, restart } = await startWithChannel()
  const failures = () => {
    throw new Error('a bug')
  }
  setClusters({ ...cluster('b', 'stage', {}), failures }, cluster('a', 'prod', { nodes: nodes(['w1']) }))
  expect(await wait(2)).toEqual(['[prod] w1 is down', expect.stringMatching(/cannot check for alerts$/)])
  restart()
  expect((await wait(4)).join()).not.toContain('Resolved')
})
