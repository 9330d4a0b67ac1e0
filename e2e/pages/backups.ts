// Sets up nightly backups.
import { expect } from '@playwright/test'
import { ActionDialog } from './actionDialog.ts'
import type { Screen } from './cluster.ts'

interface BackupSetup {
  /** An existing folder on this computer. */
  readonly folder: string
  readonly passphrase: string
  /** Deriving the key from the passphrase is slow when other tests keep the CPU busy. */
  readonly timeout?: number
}

/** Starts on any page of the cluster, and waits until the first backup has passed its restore test. */
export async function setUpBackups(
  screen: Screen,
  { folder, passphrase, timeout = 600_000 }: BackupSetup,
): Promise<void> {
  const { page } = screen
  const dialog = new ActionDialog(page)
  await page.getByRole('navigation', { name: 'Cluster pages' }).getByRole('link', { name: 'Backups' }).click()
  await expect(screen.button('Set up backups…')).toBeVisible({ timeout })
  await screen.button('Set up backups…').click()
  await dialog.field('Folder').fill(folder)
  for (const label of ['Passphrase', 'Repeat the passphrase'])
    await dialog.root.getByLabel(label, { exact: true }).fill(passphrase)
  await dialog.button('Start backups').click()
  await expect(dialog.root).toBeHidden({ timeout })
  await expect(screen.region('Backup status')).toContainText(/Backed up .*Restore tested.*Next backup/, {
    timeout,
  })
}
