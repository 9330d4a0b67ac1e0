// Sets up nightly backups.
import { type Locator, expect } from '@playwright/test'
import { ActionDialog } from './actionDialog.ts'
import type { Screen } from './cluster.ts'

interface BackupSetup {
  /** An existing folder on this computer. */
  readonly folder: string
  readonly passphrase: string
  /** Called for every click, so that a spec can count them. */
  readonly click?: (target: Locator) => Promise<void>
  /** Deriving the key from the passphrase is slow when other tests keep the CPU busy. */
  readonly timeout?: number
}

/** Starts on any page of the cluster, and waits until the first backup has passed its restore test. */
export async function setUpBackups(
  screen: Screen,
  { folder, passphrase, click = (target) => target.click(), timeout = 600_000 }: BackupSetup,
): Promise<void> {
  const { page } = screen
  const dialog = new ActionDialog(page)
  await click(page.getByRole('navigation', { name: 'Cluster pages' }).getByRole('link', { name: 'Backups' }))
  await expect(screen.button('Set up backups…')).toBeVisible({ timeout })
  await click(screen.button('Set up backups…'))
  await dialog.field('Folder').fill(folder)
  for (const label of ['Passphrase', 'Repeat the passphrase'])
    await dialog.root.getByLabel(label, { exact: true }).fill(passphrase)
  await click(dialog.button('Start backups'))
  await expect(dialog.root).toBeHidden({ timeout })
  await expect(screen.region('Backup status')).toContainText(/Backed up .*Restore tested.*Next backup/, {
    timeout,
  })
}
