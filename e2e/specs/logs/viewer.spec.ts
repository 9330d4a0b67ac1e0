// The log viewer, for one service and for several.
import { expect, test } from '../../fixtures/cluster.ts'
import { Logs } from '../../pages/logs.ts'

test.use({ acceptDownloads: true })

const chatty = 'registry.lab:5000/chatty:1.0'

test('the log matches the output of docker service logs', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('chatty', chatty)
  const screen = await cluster.open('services/chatty/logs')
  const logs = new Logs(screen.page)
  await expect(logs.lines).not.toBeEmpty()
  await logs.pause.click()
  const shown = (await logs.download()).map(({ text }) => text)
  const cliLines = (await docker('node1', 'service', 'logs', '--raw', '--no-trunc', 'chatty')).split('\n')
  expect(shown.length).toBeGreaterThan(0)
  expect(cliLines.slice(0, shown.length)).toEqual(shown)
})

test(
  'merges the logs of selected services, and a slow regex does not freeze the search',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    await docker.run('alpha', chatty)
    await docker.run('beta', chatty)
    const screen = await cluster.open('services')
    const services = screen.table('Services')
    await services.checkbox('alpha').click()
    await services.checkbox('beta').click()
    await services.bulk.getByRole('link', { name: 'Logs' }).click()
    const logs = new Logs(screen.page)
    for (const task of ['alpha.1', 'beta.1'])
      await expect(logs.lines.getByText(task, { exact: true }).first()).toBeVisible()

    await logs.regex.click()
    await logs.search.fill('line \\d+ from|level=\\w+')
    await expect(logs.hits).toHaveText(/^[\d,]+ lines?$/)
    // This pattern causes catastrophic backtracking.
    await logs.search.fill('^((.+)+)+!$')
    await expect(logs.pane.getByRole('alert')).toBeVisible()
    await logs.search.fill('nobody says this')
    await expect(logs.hits).toHaveText('No matches')
    await logs.onlyHits.click()
    await expect(logs.pane.getByText('No lines match.')).toBeVisible()
  },
)
