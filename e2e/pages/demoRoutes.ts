// One route for each kind of page in the demo swarm, for specs that check every page.
import { expect, type Page } from '@playwright/test'

export const demoRoutes = [
  'overview',
  'topology',
  'automation/alerts',
  'nodes',
  'nodes/network-test',
  'nodes/demo-node1',
  'services',
  'services/shop_api',
  'services/shop_api/tasks/1',
  'services/shop_api/edit',
  'services/new',
  'logs?service=shop_api&service=shop_web',
  'stacks',
  'stacks/shop',
  'stacks/shop/edit',
  'deploy',
  'apps',
  'apps/shop_web',
  'apps/+new',
  'storage',
  'storage/+new',
  'backups',
  'storage/+shares',
  'secrets',
  'secrets/config/monitoring_prometheus-yml',
  'sites',
  'networks',
  'networks/ingress',
  'images',
  'activity',
  'automation',
  'cluster',
  'cluster/recovery',
]

export async function waitUntilLoaded(page: Page): Promise<void> {
  await expect(
    page.getByRole('main').getByRole('status', { name: /^(Reading|Loading|Computing)/ }),
  ).toHaveCount(0)
}
