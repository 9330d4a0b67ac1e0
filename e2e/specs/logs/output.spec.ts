// Tests the log viewer with output that only real containers can produce.
import { type Docker, waitUntilRunning } from '../../fixtures/docker.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { type DownloadedLine, Logs } from '../../pages/logs.ts'

test.use({ acceptDownloads: true })

const chatty = 'registry.lab:5000/chatty:1.0'
/** The timeout is long because the node may have to pull the image first. */
const pullTimeout = { timeout: 60_000 }

/** Creates a service that logs 20 lines to stdout and one to stderr. After two seconds, it logs 5 more lines. */
async function createLoggingService(docker: Docker): Promise<void> {
  const script =
    'for i in $(seq 20); do echo "line $i"; done; echo "something went wrong" >&2; sleep 2; ' +
    'for i in $(seq 21 25); do echo "line $i"; done; sleep 100000'
  const quiet = ['--detach', '--quiet', '--stop-grace-period', '0s']
  await docker('node1', 'service', 'create', ...quiet, '--name', 'teller', chatty, 'sh', '-c', script)
}

/** The `chatty` image prints numbered lines. Returns the numbers that the given task printed. */
const numbersOf = (lines: readonly DownloadedLine[], task: string): number[] =>
  lines.filter((line) => line.task === task).map((line) => Number(/^line (\d+) from /.exec(line.text)?.[1]))

test(
  'follows a log, marks stderr, searches it and selects a range',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    await createLoggingService(docker)
    const screen = await cluster.open('services/teller/logs')
    const logs = new Logs(screen.page)
    await expect(logs.line('line 1')).toBeVisible(pullTimeout)
    await expect(logs.line('line 25')).toBeVisible()
    await expect(logs.lines.getByText('stderr', { exact: true })).toHaveCount(1)
    const cliOutput = await docker('node1', 'service', 'logs', '--raw', '--no-trunc', 'teller')
    const shown = await logs.download()
    expect(shown.filter((line) => line.stream === 'stdout').map((line) => line.text)).toEqual(
      cliOutput.split('\n').filter((line) => line.startsWith('line ')),
    )
    expect(shown.filter((line) => line.stream === 'stderr')).toMatchObject([
      { task: 'teller.1', text: 'something went wrong' },
    ])

    await test.step('search', async () => {
      await screen.page.keyboard.press('/')
      await expect(logs.search).toBeFocused()
      await logs.search.fill('LINE 2')
      await expect(logs.hits).toHaveText('7 lines')
      await expect(logs.marks).toHaveText(Array.from({ length: 7 }, () => 'line 2'))
      await logs.search.press('Enter')
      await logs.search.press('Enter')
      await expect(logs.hits).toHaveText('2 of 7')
      await expect(logs.follow).toBeVisible()
      await logs.search.press('Shift+Enter')
      await expect(logs.hits).toHaveText('1 of 7')
      await logs.search.fill('nobody says this')
      await expect(logs.hits).toHaveText('No matches')

      await logs.search.fill('LINE 2')
      await logs.pane.getByRole('button', { name: 'Search history' }).click()
      await screen.page.getByRole('menuitem', { name: 'Last hour' }).click()
      await expect(logs.pane.getByText(/Matching lines.*last hour/)).toBeVisible()
      await expect(logs.hits).toHaveText('7 lines')
      await logs.search.fill('something')
      await expect(logs.line('something went wrong')).toBeVisible()
      await logs.pane.getByRole('button', { name: 'Back to the log' }).click()
      await expect(logs.pause).toBeVisible()
      await logs.search.fill('')
    })

    await test.step('select a range', async () => {
      const pause = Date.parse(shown.find((line) => line.text === 'line 20')?.at ?? '') + 1000

      await logs.setCustomRange('Last 500 per task', { tail: '3' })
      await expect(logs.line('line 22')).toBeHidden()
      await expect(logs.line('line 25')).toBeVisible()
      expect((await logs.download()).map((line) => line.text)).toEqual(['line 23', 'line 24', 'line 25'])

      await logs.setCustomRange('3 lines', { since: new Date(pause).toISOString() })
      await expect(logs.line('line 21')).toBeVisible()
      await expect(logs.line('line 20')).toBeHidden()

      await logs.setCustomRange('All lines since', { since: 'yesterday', tail: '1.5' })
      await expect(logs.since).toHaveAttribute('aria-invalid', 'true')
      await expect(logs.tail).toHaveAttribute('aria-invalid', 'true')
    })
  },
)

test('the log of a failed task shows its stderr', { tag: '@lab' }, async ({ cluster, docker }) => {
  await docker.run('crash', 'registry.lab:5000/crash:1.0', '--restart-delay', '2s')
  const screen = await cluster.open('services/crash')
  await screen.main.getByRole('checkbox', { name: 'Show stopped tasks' }).check()
  await screen
    .table('Tasks of crash')
    .rows.filter({ hasText: 'Failed' })
    // Use the latest task, because Docker soon prunes the older ones.
    .first()
    .getByRole('link', { name: 'Logs of crash.1' })
    .click()
  const logs = new Logs(screen.page)
  await expect(screen.main.getByText('Showing only crash.1')).toBeVisible()
  await expect(logs.lines.getByText('about to fail')).toHaveCount(1)
  await expect(logs.lines.getByText('stderr', { exact: true })).toHaveCount(1)
  await screen.button('All tasks').click()
  await expect(logs.lines.getByText('about to fail').nth(1)).toBeVisible()
})

test(
  'pausing freezes the view and counts new lines, and resuming loses none',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    await docker.run('chatty', chatty, '--replicas', '2', '--env', 'RATE=200')
    await waitUntilRunning(docker, 'chatty')
    const screen = await cluster.open('services/chatty/logs')
    const logs = new Logs(screen.page)
    await logs.selectRange('Last 500 per task', 'Everything')
    await expect(logs.lines.getByText(/^line \d{3,} from/).first()).toBeVisible()

    await logs.pause.click()
    await expect(logs.follow).toBeVisible()
    await expect(logs.newLinesButton).toHaveText(/^[\d,]{3,} new lines$/)
    const pausedText = await logs.lines.innerText()
    await expect(logs.newLinesButton).not.toHaveText(await logs.newLinesButton.innerText())
    expect(await logs.lines.innerText()).toBe(pausedText)

    await logs.newLinesButton.click()
    await expect(logs.lines).not.toHaveText(pausedText)
    await logs.pause.click()
    const lines = await logs.download()
    const stamps = lines.map((line) => line.at)
    expect(stamps).toEqual([...stamps].sort())
    for (const task of ['chatty.1', 'chatty.2']) {
      const numbers = numbersOf(lines, task)
      expect(numbers.length, task).toBeGreaterThan(200)
      expect(numbers, task).toEqual(numbers.map((_, index) => index + 1))
    }
    // Clearing a task's checkbox hides its lines.
    await logs.pane.getByRole('checkbox', { name: /^chatty\.2/ }).click()
    expect(numbersOf(await logs.download(), 'chatty.2')).toEqual([])
  },
)

test(
  'scrolling up in a fast log keeps the position and all earlier lines',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    const awk =
      'BEGIN{for(i=1;i<=150000;i++){print "flood " i; if(i%300==0){fflush(); system("usleep 100000")}}}'
    const quiet = ['--detach', '--quiet', '--stop-grace-period', '0s']
    await docker(
      'node1',
      'service',
      'create',
      ...quiet,
      '--name',
      'flood',
      chatty,
      '/bin/busybox',
      'awk',
      awk,
    )
    const { page } = await cluster.open('services/flood/logs')
    const logs = new Logs(page)
    const readRenderedNumbers = async (): Promise<number[]> =>
      (await logs.lines.getByText(/^flood \d+$/).allTextContents()).map((text) => Number(text.slice(6)))
    await expect(logs.lines).toBeVisible(pullTimeout)
    await expect.poll(async () => (await readRenderedNumbers()).length).toBeGreaterThan(0)
    const [early = 0] = await readRenderedNumbers()
    await expect
      .poll(async () => (await readRenderedNumbers())[0], pullTimeout)
      .toBeGreaterThan(early + 9_000)
    await logs.lines.hover()
    const [last = 0] = await readRenderedNumbers()
    await page.mouse.wheel(0, -100)
    await expect(logs.newLinesButton).toBeVisible()
    expect((await readRenderedNumbers())[0]).toBeGreaterThan(last - 100)
    await logs.lines.press('Home')
    await expect.poll(async () => (await readRenderedNumbers())[0]).toBeLessThanOrEqual(early)
  },
)

test(
  'shows JSON fields as columns, and combines the logs of the tasks on a node',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    const line = '{"level":"warn","msg":"slow answer","path":"/p/%s","user":{"id":%s}}\\n'
    const script = `for i in 1 2 3 4; do printf '${line}' $i $i; done; sleep 100000`
    const service = ['service', 'create', '--detach', '--quiet', '--constraint', 'node.hostname==node2']
    await docker('node1', ...service, '--name', 'fields', chatty, 'sh', '-c', script)
    await docker.run('chatty', chatty, '--constraint', 'node.hostname==node1')
    const screen = await cluster.open('services/fields/logs')
    const logs = new Logs(screen.page)
    await logs.lines.getByRole('button', { name: 'Show all 4 repeated lines' }).click(pullTimeout)
    await expect(logs.line('slow answer').nth(3)).toBeVisible()
    await expect(logs.line('/p/3')).toBeVisible()
    await logs.lines.getByRole('button', { name: 'Line details' }).nth(2).click()
    await expect(logs.lines.getByRole('term').filter({ hasText: 'user.id' })).toBeVisible()
    await logs.lines.getByRole('button', { name: '/p/3' }).click()
    await expect(logs.line('slow answer')).toHaveCount(1)
    await logs.pane.getByRole('switch', { name: 'Show fields as columns' }).click()
    await expect(logs.lines).toContainText('{"level":"warn"')

    await cluster.open('nodes/node2?tab=logs')
    await expect(logs.pane.getByRole('checkbox', { name: /^fields\.1/ })).toBeVisible()
    await expect(logs.pane.getByRole('checkbox', { name: /^chatty/ })).toHaveCount(0)
  },
)

test(
  'the history has long lines, NUL bytes and Cyrillic letters as they were written',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    const script = String.raw`printf 'a\0b\n%016380dОшибка\n' 0; for i in $(seq 999); do echo ОШИБКА $i; echo Ошибка $i >&2; done; echo end; sleep 100000`
    await docker(
      'node1',
      'service',
      'create',
      '-dq',
      '--stop-grace-period=0s',
      '--constraint=node.hostname==node1',
      '--name=mixed',
      chatty,
      'sh',
      '-c',
      script,
    )
    const screen = await cluster.open('services/mixed/logs')
    const logs = new Logs(screen.page)
    await expect(logs.lines).toContainText('999', pullTimeout)
    await logs.search.fill('ошибка')
    await logs.pane.getByRole('button', { name: 'Search history' }).click()
    await screen.page.getByRole('menuitem', { name: 'Everything' }).click()
    await expect(logs.hits).toHaveText('1,999 lines')
    await expect(logs.pane).not.toContainText('searched locally')
    const [first, ...rest] = (await logs.download()).map(({ text }) => text).sort()
    expect(first).toBe(`${'0'.repeat(16_380)}Ошибка`)
    expect(rest.filter((text) => !/^ошибка \d+$/i.test(text))).toEqual([])
  },
)
