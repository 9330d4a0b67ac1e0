// Rotates a password that PostgreSQL and three clients share.
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const IMAGE = 'registry.lab:5000/postgres:15'
const CLIENTS = ['api', 'cron', 'worker']
const COMMON = `image: ${IMAGE}
    secrets: [password]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname == node1] } }`
const client = (name: string) => `
  ${name}:
    ${COMMON}
    entrypoint: [sleep, '9999']
    stop_signal: SIGKILL`
const FILE = `
services:
  db:
    ${COMMON}
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/password }
    volumes: ['data:/var/lib/postgresql/data']${CLIENTS.map(client).join('')}
  report: { image: 'registry.lab:5000/web:1.0', stop_signal: SIGKILL }
volumes: { data: {} }
secrets: { password: { file: /tmp/password } }`

export async function rotatePassword(inherited: Inherited): Promise<void> {
  await inherited.machines.lab('databases')
  inherited.sh('node1', 'echo first >/tmp/password')
  inherited.deploy('billing', FILE)
  const logIn = (name: string, password = '$(cat /run/secrets/password)') =>
    inherited.sh(
      'node1',
      `docker exec -i $(docker ps -qf name=billing_${name}) sh`,
      `PGPASSWORD=${password} psql -wh db -U postgres -Atc 'SELECT 1' 2>&1 || true`,
    )
  await expect.poll(() => logIn('api'), { timeout: 60_000 }).toBe('1')

  const screen = await inherited.open('secrets/secret/billing_password')
  await screen.button('Rotate…').click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Value').fill('second')
  await expect(screen.page.getByLabel('Also change the password in PostgreSQL')).toBeChecked()
  await expect(screen.page.getByRole('dialog')).toContainText('billing_report can reach the database')
  for (const box of await screen.page.getByRole('dialog').getByRole('checkbox').all()) await box.check()
  await dialog.confirm('Rotate billing_password')
  await screen.operations.expectDone('Rotating billing_password')

  expect(CLIENTS.map((name) => logIn(name))).toEqual(['1', '1', '1'])
  expect(logIn('api', 'second')).toBe('1')
  expect(logIn('api', 'first')).toContain('password authentication failed')
}
