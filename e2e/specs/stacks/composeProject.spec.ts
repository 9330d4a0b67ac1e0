// Deploys a Compose project from its folder to three nodes without a registry, and follows it through changes.
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { countClicks } from '../../pages/countClicks.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 180_000 }
const postgres = 'registry.lab:5000/postgres:15'

/** The lab's kernel may lack IPVS, so the page has a host port. */
const composeFile = `name: notes
services:
  db:
    image: ${postgres}
    environment:
      POSTGRES_PASSWORD: \${DB_PASSWORD}
    volumes: ['data:/var/lib/postgresql/data']
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1]
      interval: 1s
      start_period: 2m
  migrate:
    build: ./migrate
    environment: &database
      PGHOST: db
      PGUSER: postgres
      PGPASSWORD: \${DB_PASSWORD}
    depends_on:
      db: { condition: service_healthy }
  web:
    build: ./web
    restart: unless-stopped
    stop_grace_period: 1s
    environment: *database
    ports: [{ target: 80, published: 8080, mode: host }]
    volumes: ['./footer.txt:/footer.txt:ro']
    depends_on:
      migrate: { condition: service_completed_successfully }
volumes:
  data:
`

const files = {
  'compose.yaml': composeFile,
  '.env': 'DB_PASSWORD=secret-of-the-notes\n',
  'footer.txt': 'footer 1\n',
  'migrate/Dockerfile': `FROM ${postgres}
COPY schema.sql /
ENTRYPOINT ["psql", "-v", "ON_ERROR_STOP=1", "-f", "/schema.sql"]
`,
  'migrate/schema.sql': "CREATE TABLE notes AS SELECT 'first note' AS text;\n",
  // The page is written at the start, so the service fails if it starts before the migration.
  'web/Dockerfile': `FROM registry.lab:5000/web:1.0 AS tools
FROM ${postgres}
COPY --from=tools /bin/busybox /busybox
COPY title.txt /
ENTRYPOINT ["sh", "-ec", "mkdir /tmp/www; cd /tmp/www; psql -Atc 'TABLE notes' >rows; cat /title.txt rows /footer.txt >index.html; exec /busybox httpd -f"]
`,
  'web/title.txt': 'Notes 1\n',
}

test(
  'a dropped project is built, changed, held back by a failed migration and rolled back',
  { tag: '@lab' },
  async ({ cluster, docker, lab, swarmdeck, desktopIfAny }) => {
    test.skip(desktopIfAny === null, 'only Electron knows the path of a dropped folder')
    test.setTimeout(900_000)
    const folder = join(swarmdeck.home, 'checkout')
    const write = (changed: Readonly<Record<string, string>>) => {
      for (const [path, text] of Object.entries(changed)) {
        mkdirSync(dirname(join(folder, path)), { recursive: true })
        writeFileSync(join(folder, path), text)
      }
    }
    write(files)
    await lab.pushDatabases()
    const screen = await cluster.open('deploy')
    const { main, page } = screen
    const stack = new StackScreen(screen)
    const readPage = () =>
      Promise.any(
        (['node1', 'node2', 'node3'] as const).map(async (node) => {
          const response = await fetch(`http://${lab.address(node)}:8080/`, {
            signal: AbortSignal.timeout(5000),
          })
          return (await response.text()).trim().split('\n')
        }),
      ).catch(() => [])
    const migrations = async () => (await docker('node1', 'service', 'ps', '-q', 'notes_migrate')).split('\n')
    const openPlan = async () => {
      await screen.goTo('stacks/notes')
      await main.getByRole('link', { name: 'Deploy', exact: true }).click()
    }
    const deploy = async (state: string) => {
      await expect(stack.summary).toBeVisible(longTimeout)
      await stack.deploy('notes')
      await expect(stack.outcome).not.toHaveAttribute('data-state', 'running', longTimeout)
      await expect(stack.outcome).toHaveAttribute('data-state', state, { timeout: 1 })
    }

    await test.step('from the drop to its page in three clicks', async () => {
      await expect(screen.region('Templates')).toBeVisible()
      const clicks = await countClicks(page)
      await stack.drop(folder)
      await expect(stack.name).toHaveValue('notes')
      await expect(stack.problems.locator('[data-current]')).toHaveText('none')
      await expect(screen.region('Services')).toContainText('built from ./web, waits for migrate')
      await screen.button('Review and deploy').click()
      await deploy('converged')
      await expect(main.getByRole('log', { name: 'Build log' })).toContainText(/2\/3\] COPY.*3\/3\] COPY/s)
      await main.getByRole('link', { name: 'Open notes' }).click()
      expect(await clicks()).toBe(3)
      await expect.poll(readPage).toEqual(['Notes 1', 'first note', 'footer 1'])
    })

    await test.step('a failed build names its service and step', async () => {
      write({ 'web/Dockerfile': `${files['web/Dockerfile']}RUN exit 7\n` })
      await openPlan()
      await deploy('failed')
      await expect(main.getByRole('alert')).toContainText(/web.*RUN exit 7/)
    })

    await test.step('a retry reads the changed code and mounted file', async () => {
      const before = await migrations()
      write({ 'web/Dockerfile': files['web/Dockerfile'], 'web/title.txt': 'Notes 2\n' })
      write({ 'footer.txt': 'footer 2\n' })
      await screen.button('Review and deploy').click()
      await deploy('converged')
      await expect.poll(readPage).toEqual(['Notes 2', 'first note', 'footer 2'])
      expect(await migrations()).toEqual(before)
    })

    await test.step('a failed migration shows its log, and the old page keeps answering', async () => {
      const before = await docker.tasks('notes_web')
      write({ 'migrate/schema.sql': 'ALTER TABLE nots ADD author text;\n', 'web/title.txt': 'Notes 3\n' })
      await openPlan()
      await deploy('failed')
      await expect(main.getByRole('log').first()).toContainText('relation "nots" does not exist')
      expect(await readPage()).toEqual(['Notes 2', 'first note', 'footer 2'])
      expect(await docker.tasks('notes_web')).toMatchObject([{ ID: before[0]?.['ID'] }])
    })

    await test.step('a rollback needs no folder, and runs no migration', async () => {
      const before = await migrations()
      renameSync(folder, `${folder}-moved`)
      await openPlan()
      await expect(main.getByRole('alert')).toContainText(`${folder} does not exist`)
      await screen.goTo('stacks/notes/history')
      await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
      await expect(stack.summary).toBeVisible()
      await screen.button('Roll back to revision 1').click()
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
      await expect.poll(readPage).toEqual(['Notes 1', 'first note', 'footer 1'])
      // Docker may have dropped an old task from its history.
      expect(before).toEqual(expect.arrayContaining(await migrations()))
    })
    expect(swarmdeck.log()).not.toContain('secret-of-the-notes')
  },
)
