// Marks two services of the `shop` stack as apps that were deployed from Git. Each app gets earlier versions,
// so that users can try a rollback.
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { DAY_MS, HOUR_MS } from '#shared/util/unitSizes.ts'
import { digestOf } from '../random.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { toRouteLabels } from './servicePlan.ts'

const apps = [
  {
    service: 'shop_web',
    image: 'registry.example.com/shop/web',
    repository: 'https://git.example/shop/web.git',
    port: 8080,
    domain: 'shop.example.test',
    autoDeploy: false,
    versions: [
      {
        tag: '4.12.0',
        commit: '74a2f1c03b9e',
        ago: HOUR_MS / 4,
        subject: 'Faster first paint on phones',
        by: 'mia',
      },
      { tag: '4.11.3', commit: '0c77be2d81f4', ago: 5 * DAY_MS, subject: 'Fix focus in the menu', by: 'mia' },
      { tag: '4.11.2', commit: '41d9aa0e6c52', ago: 12 * DAY_MS, subject: 'New checkout header', by: 'jon' },
    ],
  },
  {
    service: 'shop_api',
    image: 'registry.example.com/shop/api',
    repository: 'https://git.example/shop/api.git',
    port: 3000,
    domain: '',
    autoDeploy: true,
    versions: [
      {
        tag: '2.31.4',
        commit: '3fd0b27a914c',
        ago: 2 * DAY_MS,
        subject: 'Retry payments with jitter',
        by: 'jon',
      },
      {
        tag: '2.31.3',
        commit: 'e17ac90b5d36',
        ago: 9 * DAY_MS,
        subject: 'Search by order number',
        by: 'jon',
      },
    ],
  },
] as const

/** Adds the labels that a real app deployment would set. */
export function seedApps(cluster: Cluster): void {
  for (const { service: name, image, repository, port, domain, autoDeploy, versions } of apps) {
    const service = cluster.services.get(cluster.serviceIdByName.get(name) ?? '')
    if (service === undefined) continue
    const record = toAppRecordLabel({
      source: { url: repository, ref: 'main', path: '' },
      type: 'nodejs',
      port,
      autoDeploy,
      before: '',
      blueGreen: false,
      versions: versions.map(({ tag, commit, ago, subject, by }) => ({
        image: `${image}:${tag}@${digestOf(`${image}:${tag}`)}`,
        commit,
        at: new Date(cluster.clock.now() - ago).toISOString(),
        subject,
        by,
      })),
    })
    const route = domain === '' ? {} : toRouteLabels(name, domain, port)
    service.Spec.Labels = { ...service.Spec.Labels, ...record, ...route }
  }
}
