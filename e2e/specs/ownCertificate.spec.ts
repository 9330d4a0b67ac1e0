import { createAuthority } from '#testing/apps/testCertificates.ts'
import { expect, test } from '../fixtures/cluster.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

test('adds, lists and removes a certificate', async ({ cluster }) => {
  test.slow()
  const { issue } = createAuthority()
  const { chain, key } = issue(['*.office.test'])
  const screen = await cluster.open('sites')
  const dialog = new ActionDialog(screen.page)
  await screen.button('Set up Traefik…').click()
  await dialog.field('Email for Let’s Encrypt').fill('ops@office.test')
  await dialog.confirm('Set up Traefik')
  await screen.operations.expectDone('Setting up Traefik')

  await screen.button('Add a certificate…').click()
  await dialog.field('Certificate').fill(chain)
  await dialog.field('Private key').fill(issue(['other.test']).key)
  await expect(dialog.field('Private key')).toHaveAccessibleDescription(/This key does not match/)
  await dialog.field('Private key').fill(key)
  await expect(dialog.root).toContainText('It covers *.office.test')
  await dialog.confirm('Add certificate')
  await screen.operations.expectDone('Adding a certificate')
  await expect(screen.region('Traefik')).toContainText(/\*\.office\.test.*expires on/)

  await screen.button('Renew…').click()
  await expect(dialog.root).toContainText('Renew the certificate in traefik_wildcard.office.test.crt')
  await dialog.button('Cancel').click()

  await screen.button('Remove…').click()
  await expect(dialog.warnings).toContainText('Its domains will return to Let’s Encrypt')
  await dialog.confirm('Remove certificate')
  await screen.operations.expectDone('Removing a certificate')
  await expect(screen.region('Traefik')).not.toContainText('office.test')
})

test('does not edit the user’s own Traefik', async ({ demo }) => {
  await demo.goTo('sites')
  await expect(demo.region('Traefik')).toContainText('Swarmdeck does not edit your Traefik’s settings')
  await expect(demo.button('Add a certificate…')).toBeHidden()
})
