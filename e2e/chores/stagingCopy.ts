// Makes a staging copy with production's data.
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { connectToWindow } from '../fixtures/settled.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const SLOW = { timeout: 180_000 }

// `backend` is shared with other stacks, so the copy's `db` must not appear on it.
const stackFile = `
x-common: &common
  stop_grace_period: 1s
  networks: [backend]
  secrets: [db_password]
  deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==node2] } }
services:
  db:
    <<: *common
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/db_password }
    volumes: ['db:/var/lib/postgresql/data']
  web:
    <<: *common
    image: registry.lab:5000/web:1.0
    secrets: [db_password, mail_key]
    volumes: ['uploads:/uploads']
networks: { backend: { external: true } }
volumes: { db: {}, uploads: {} }
secrets: { db_password: { external: true }, mail_key: { external: true } }
`

export async function makeStagingCopy({ machines, swarmdeck, sh, deploy, open }: Inherited): Promise<void> {
  await machines.lab('databases')
  sh('node1', 'docker network create -d overlay backend')
  for (const name of ['db_password', 'mail_key']) sh('node1', `docker secret create ${name} -`, 'production')
  deploy('shop', stackFile)
  const exec = (service: string, script: string) =>
    sh('node2', `docker exec -i $(docker ps -q -f label=com.docker.swarm.service.name=${service}) sh`, script)
  /** Logs in over the network, with the password in the service's secret. */
  const query = (service: string, sql: string) =>
    exec(service, `PGPASSWORD=$(cat /run/secrets/db_password) psql -h db -U postgres -Atc "${sql}"`)
  await expect(() => query('shop_db', 'create table orders as select 42 as id')).toPass(SLOW)
  exec('shop_web', 'echo invoice >/uploads/a')

  const screen = await open('stacks/shop')
  const dialog = new ActionDialog(screen.page)
  const openDialog = async () => {
    await screen.chooseAction('Duplicate…')
    await dialog.field('Name').fill('staging')
    await dialog.root.getByLabel('Fill it from the latest backup').check()
  }
  await openDialog()
  await expect(dialog.error).toContainText('The data of shop has no backup')
  await dialog.cancel.click()

  const path = join(swarmdeck.home, 'backups')
  mkdirSync(path)
  // Electron runs as another user.
  chmodSync(path, 0o777)
  const { client, connectionId } = await connectToWindow(screen.page, machines)
  await client.backups.saveDestination({ name: 'disk', place: { kind: 'folder', path }, isNew: true })
  await client.actions.run({
    connectionId,
    action: { kind: 'backup.create', sources: [], destination: 'disk' },
  })
  await screen.operations.expectDone('Backing up', SLOW.timeout)
  const describeProduction = () =>
    sh('node1', 'docker stack ps -q shop; docker service inspect -f "{{json .Spec}}" shop_db shop_web')
  const production = describeProduction()

  await openDialog()
  await expect(dialog.warnings.first()).toContainText('can reach real customers')
  await dialog.confirm('Create staging')
  await screen.operations.expectDone('Duplicating shop', SLOW.timeout)
  expect(sh('node1', 'docker service ps -q staging_web')).toBe('')
  await expect(() => expect(query('staging_db', 'select id from orders')).toBe('42')).toPass(SLOW)
  expect(exec('staging_db', 'cat /run/secrets/db_password')).not.toBe('production')
  query('staging_db', 'delete from orders')

  await screen.goTo('stacks/staging')
  await screen.button('Start…').click()
  await dialog.confirm('Start staging')
  await screen.operations.expectDone('Starting staging')
  expect(exec('staging_web', 'cat /uploads/a; ! grep production /run/secrets/*')).toBe('invoice')

  expect(describeProduction()).toBe(production)
  expect(exec('shop_db', 'getent hosts db').split('\n')).toHaveLength(1)
  expect(query('shop_db', 'select id from orders')).toBe('42')
}
