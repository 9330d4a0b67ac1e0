import { expect, test } from 'vitest'
import { stackSource, type PlanFinding } from '#shared/model/swarm/stack.ts'
import { createFindingLocator } from './locateFinding.ts'

const base = `x-deploy: &deploy
  update_config:
    order: start-first
services:
  web:
    image: web
    volumes: [data:/data]
    deploy:
      <<: *deploy
      replicas: 2
      labels:
        - traefik.http.routers.\${NAME}.rule=a
        - traefik.http.routers.\${NAME}-tls.entryPoints=b
`
const files = [
  { path: 'base.yml', text: base },
  { path: 'prod.yml', text: 'services:\n  web:\n    image: web:2\n' },
]
const locate = createFindingLocator(stackSource.parse({ files, compose: ['base.yml', 'prod.yml'] }), 'shop')

test.each<[string, Partial<PlanFinding>, string | null]>([
  ['plan.imageMissing', {}, 'prod.yml:3'],
  ['plan.databaseMount', {}, 'base.yml:7'],
  ['plan.sharedDatabaseFolder', {}, 'base.yml:10'],
  ['plan.sharedDatabaseFolder', { edit: { kind: 'stopFirst' } }, 'base.yml:3'],
  ['plan.routeNotEnabled', { label: 'traefik.enable' }, 'base.yml:11'],
  ['plan.routerConflict', { label: 'traefik.http.routers.shop' }, 'base.yml:12'],
  ['plan.routeEntryPointUnknown', { label: 'traefik.http.routers.shop-tls.entrypoints' }, 'base.yml:13'],
  ['plan.routeNetwork', {}, null],
])('locates %s %j', (code, rest, expected) => {
  const { place } = locate({
    severity: 'warning',
    code,
    message: '',
    hint: '',
    item: 'shop_web',
    place: null,
    ...rest,
  })
  expect(place && `${place.file}:${place.line}`).toBe(expected)
})
