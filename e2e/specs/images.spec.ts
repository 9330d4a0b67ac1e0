// Tests the Images page on the demo swarm, where all nodes are reachable.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'freeing space removes old images but keeps the rollback image',
  { tag: '@core' },
  async ({ demo: screen }) => {
    await screen.goTo('images')
    const images = screen.table('Images')
    const web = (version: string) => images.row(`registry.example.com/shop/web:${version}`)
    await expect(web('4.12.0')).toContainText('shop_web')
    await expect(web('4.11.3')).toContainText('shop_web (for rollback)')
    await expect(web('4.10.0')).toContainText('Unused')

    await screen.button('Free space…').click()
    await expect(screen.dialog.getByRole('checkbox', { name: /Unused volumes/ })).not.toBeChecked()
    await screen.dialog.getByRole('button', { name: /^Free [\d.]+ GiB$/ }).click()
    await screen.operations.expectDone('Freeing space on 5 nodes')
    await expect(web('4.10.0')).toHaveCount(0)
    await expect(web('4.11.3')).toBeVisible()
  },
)
