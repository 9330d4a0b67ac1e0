import { expect, test } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { findImageLogo, findMainImage } from './logos.ts'

test.each([
  ['postgres:17@sha256:ab', 'postgresql'],
  ['docker.io/library/node:24', 'nodedotjs'],
  ['registry.lab:5000/bitnami/redis', 'redis'],
  ['vaultwarden/server:1', 'vaultwarden'],
  ['ghcr.io/immich-app/postgres:14', 'postgresql'],
  ['calico/node', undefined],
  ['registry.example.com/docker/billing', undefined],
  ['constructor', undefined],
])('the logo of %s is %s', (image, slug) => expect(findImageLogo(image)).toBe(slug))

test.each([
  [['postgres', 'nginx', 'nextcloud'], 'nextcloud'],
  [['postgres', 'prom/statsd-exporter', 'example/shop'], 'example/shop'],
  [['prom/mysqld-exporter', 'mysql'], 'mysql'],
])('a stack of %j is represented by %s', (images, main) => {
  expect(findMainImage(images.map((image) => ({ image, labels: {} })))).toBe(main)
})

test('an app is represented by its runtime', () => {
  const source = { url: 'https://git.example/shop.git', ref: 'main', path: '' }
  const labels = toAppRecordLabel({ source, type: 'nodejs', port: 80, autoDeploy: false, versions: [] })
  expect(findImageLogo(findMainImage([{ image: 'shop:1', labels }]) ?? '')).toBe('nodedotjs')
})
