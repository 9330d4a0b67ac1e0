// The first steps on Docker Desktop: from Welcome to an app, a project and a template, without typing an address.
import { execFileSync } from 'node:child_process'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterPages } from '#api/clusterPages.ts'
import { pinnedImage } from '#shared/imageTags.ts'
import { expect, test } from '../../fixtures/dockerDesktop.ts'
import { Screen } from '../../pages/cluster.ts'
import { waitUntilLoaded } from '../../pages/demoRoutes.ts'
import { StackScreen } from '../../pages/stackScreen.ts'
import { Welcome } from '../../pages/welcome.ts'

const longTimeout = { timeout: 120_000 }
const SERVER_ADVICE =
  /not connected|Connect (?:to|nodes)|over SSH|Add a node|Join tokens|3 managers|only manager|firewall|Check nodes|Set up registry|always-on|Forward a port|docker\.sock/i

const routes = [
  ...clusterPages
    .filter(({ path, needsServers }) => !path.includes(':') && !needsServers)
    .map(({ path }) => path),
  'apps/hello',
  'stacks/notes',
  'stacks/notes/history',
  'storage/notes_data',
  'networks/ingress',
  ...['', '/logs', '/metrics', '/settings', '/tasks/1'].map((tab) => `services/notes_web${tab}`),
  ...['tasks', 'logs', 'metrics', 'details'].map((tab) => `nodes/docker-desktop?tab=${tab}`),
]

function writeSite(home: string, name: string): string {
  const folder = join(home, name)
  mkdirSync(folder)
  writeFileSync(join(folder, 'index.html'), name)
  writeFileSync(
    join(folder, 'Dockerfile'),
    'FROM registry.lab:5000/web:1.0\nCOPY index.html /site/\nEXPOSE 80\nSTOPSIGNAL SIGKILL\nCMD ["httpd", "-f", "-h", "/site"]\n',
  )
  return folder
}

/** Runs Git as the folder's owner, because the app may run as another user. */
function commit(cwd: string): void {
  const { uid, gid } = statSync(cwd)
  const script = 'git init && git add . && git -c user.name=mia -c user.email=mia@lab commit -m Edit'
  execFileSync('sh', ['-c', script], { cwd, uid, gid, env: { ...process.env, HOME: cwd }, stdio: 'pipe' })
}

for (const system of ['sid', 'sid-overlay2'] as const)
  test.describe(system, () => {
    test.use({ hosts: { hosts: 1, system } })

    test(
      'runs an app, a project and a template, and gives no advice for servers',
      { tag: '@lab' },
      async ({ dockerDesktop, desktop, machines, swarmdeck }) => {
        test.setTimeout(600_000)
        const app = writeSite(swarmdeck.home, 'hello')
        commit(app)
        const project = writeSite(swarmdeck.home, 'notes')
        writeFileSync(
          join(project, 'compose.yaml'),
          "services:\n  web:\n    build: .\n    ports: ['8090:80']\n    volumes: ['data:/data']\nvolumes:\n  data:\n",
        )
        const page = await desktop.open()
        const main = page.getByRole('main')
        const checkPage = async (name: string) => {
          await waitUntilLoaded(page)
          // Notices that depend on a stream appear without a loading state.
          await page.waitForTimeout(1000)
          expect.soft(await main.getByRole('alert').allInnerTexts(), name).toEqual([])
          expect.soft(SERVER_ADVICE.exec(await main.innerText())?.[0], name).toBeUndefined()
        }
        const readLink = async () =>
          dockerDesktop.read(
            (await main
              .getByRole('link', { name: /localhost:/ })
              .first()
              .getAttribute('href')) ?? '',
          )

        await new Welcome(page).addFound('Docker Desktop')
        const screen = await Screen.ofOverview(page)
        await expect(screen.title).toHaveText('Docker Desktop is not in a swarm')
        await checkPage('no swarm')
        await screen.button('Create a swarm').click()
        await expect(screen.region('First steps')).toBeVisible(longTimeout)
        await checkPage('empty swarm')

        await screen.goTo('apps/+new')
        await page.getByRole('textbox', { name: 'Repository' }).fill(app)
        await expect(page.getByRole('list', { name: 'What will happen' })).toContainText('port 30000')
        await checkPage('new app')
        await screen.button('Create hello').click()
        await expect(page.getByRole('list', { name: 'Versions' })).toContainText('Live', longTimeout)
        await expect.poll(readLink, longTimeout).toBe('hello')
        writeFileSync(join(app, 'index.html'), 'hello again')
        commit(app)
        await screen.button('Check now').click()
        await expect.poll(() => readLink().catch(String), longTimeout).toBe('hello again')

        const stack = new StackScreen(screen)
        await screen.goTo('deploy')
        await expect(screen.region('Templates')).toBeVisible()
        await stack.drop(project)
        await expect(stack.problems.locator('[data-current]')).toHaveText('none')
        await screen.button('Review and deploy').click()
        await expect(stack.summary).toBeVisible(longTimeout)
        await checkPage('plan')
        await expect(screen.region('Storage node')).toBeHidden()
        await stack.deploy('notes')
        await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
        await checkPage('result')
        expect(await readLink()).toBe('notes')

        await machines.lab('databases', 'newer')
        for (const [name, substitute] of [
          ['nginx', 'web:1.0'],
          ['postgres', 'postgres:17'],
        ] as const)
          await machines.exec(
            'node1',
            'sh',
            '-c',
            'docker pull "$0" && docker tag "$0" "$1"',
            `registry.lab:5000/${substitute}`,
            pinnedImage(name),
          )
        await screen.goTo('deploy')
        await stack.planTemplate('Web and database', 'shop')
        await checkPage('template')
        await stack.deploy('shop')
        await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
        expect(await readLink()).toContain('1.0')

        await screen.goTo('overview')
        await expect(screen.button(/suggestion/)).toBeVisible()
        for (const route of routes) {
          await screen.goTo(route)
          for (const section of await main.locator('summary', { hasText: /^Advanced$/ }).all())
            await section.click()
          await checkPage(route)
        }
        await expect(screen.button('Terminal')).toBeHidden()
      },
    )
  })

test('asks for an address if Docker cannot choose one', { tag: '@lab' }, async ({ machines, swarmdeck }) => {
  await machines.exec('node1', 'ip', 'address', 'add', `${machines.net}.99/24`, 'dev', 'eth0')
  const page = await swarmdeck.open()
  await new Welcome(page).addFound('Docker Desktop')
  const screen = await Screen.ofOverview(page)
  await screen.button('Create a swarm').click()
  await expect(screen.main.getByRole('alert')).toContainText(`${machines.net}.99`)
  await screen.button('Enter an address…').click()
  await screen.dialog.getByRole('combobox', { name: 'Advertise address' }).fill('127.0.0.1')
  await screen.dialog.getByRole('button', { name: 'Create swarm' }).click()
  await expect(screen.region('First steps')).toBeVisible(longTimeout)
  await expect(screen.title).toHaveText('No problems')
})
