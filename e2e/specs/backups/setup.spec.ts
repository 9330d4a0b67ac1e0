// Sets up nightly backups of a new stack on a real swarm.
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { backupManifest } from '../../../src/shared/storage/backup.ts'
import { definitionManifest } from '../../../src/shared/storage/clusterDefinitionManifest.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { setUpBackups } from '../../pages/backups.ts'
import { Cluster } from '../../pages/cluster.ts'

const MAX_CLICKS = 7
/** Alert rules are evaluated every 5 seconds. */
const ALERT_DELAY_MS = 12_000

/** Like the template "Web and database", with an empty database. The web service also has files. */
const deployScript = `mkdir -p /srv/uploads; echo hello > /srv/uploads/note
printf s3cret | docker secret create db_password -
docker stack deploy -c - shop <<EOF
version: '3.8'
services:
  web:
    image: registry.lab:5000/web:1.0
    volumes: ['/srv/uploads:/uploads', 'cache:/cache']
    secrets: [db_password]
    deploy: { placement: { constraints: [node.hostname==node1] } }
  db:
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_DB: app, POSTGRES_USER: app, POSTGRES_PASSWORD_FILE: /run/secrets/db_password }
    secrets: [db_password]
    volumes: ['database:/var/lib/postgresql/data']
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1, -U, app], interval: 2s, start_period: 2m }
    deploy: { placement: { constraints: [node.hostname==node1] } }
volumes: { database: {}, cache: {} }
secrets: { db_password: { external: true } }
EOF`

test.use({ hosts: { hosts: 2, managers: 1 } })

test(
  'one dialog creates a nightly rule and a tested first backup, without an alert',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(1_200_000)
    await machines.lab('databases')
    await machines.exec('node1', 'sh', '-ec', deployScript)
    for (const service of ['shop_db', 'shop_web']) await waitUntilRunning(cli, service)
    trustHosts(swarmdeck, machines, 'node2')
    const folder = join(swarmdeck.home, 'vault')
    mkdirSync(folder)
    const id = await swarmdeck.save({ name: 'prod', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open()

    let clicks = 0
    await setUpBackups(screen, {
      folder,
      passphrase: 'correct horse battery staple',
      click: (target) => {
        clicks += 1
        return target.click()
      },
    })
    expect(clicks).toBeLessThanOrEqual(MAX_CLICKS)
    await screen.operations.expectDone('Backing up all data')
    await expect(screen.main.getByRole('row', { name: /Backed up/ })).toHaveCount(3)

    const read = (pattern: string): unknown[] =>
      globSync(join(folder, pattern)).map((path) => JSON.parse(readFileSync(path, 'utf8')))
    const backups = read('prod/*/*.json').map((each) => backupManifest.parse(each))
    expect(backups.map(({ name }) => name).sort()).toEqual(['/srv/uploads', 'shop_cache', 'shop_db'])
    for (const backup of backups) expect(backup).toMatchObject({ encrypted: true, tested: { passed: true } })
    expect(backups.find(({ name }) => name === 'shop_db')?.empty).toBe(true)
    expect(read('_definitions/**/*.json').map((each) => definitionManifest.parse(each))).toMatchObject([
      { secretValues: true, needsSecrets: false, missingCount: 0, ruleId: backups[0]?.ruleId },
    ])

    await screen
      .region('Backup status')
      .getByRole('link', { name: /^Next backup/ })
      .click()
    await expect(screen.main.getByRole('row', { name: /Back up all data.*daily at 03:00/ })).toContainText(
      'Active',
    )
    await screen.go('Cluster')
    await expect(screen.title).toHaveText('Cluster')
    await expect(screen.main).not.toContainText(/no backup/i)
    await screen.go('Overview')
    await expect(screen.main).toContainText('node1')
    await expect(screen.main).not.toContainText(/no data backup/i)
    await screen.page.waitForTimeout(ALERT_DELAY_MS)
    await expect(screen.page.getByRole('button', { name: 'No problems' })).toBeVisible()
  },
)
