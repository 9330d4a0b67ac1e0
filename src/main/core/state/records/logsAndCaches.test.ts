import { expect, test } from 'vitest'
import { findLogsAndCaches } from './logsAndCaches.ts'

const find = (Image: string, ...targets: string[]) =>
  findLogsAndCaches(
    targets.map((target) => ({ type: 'volume', source: 'files', target })),
    { TaskTemplate: { ContainerSpec: { Image } } },
  )

test.each(['/var/log', '/var/log/app/', '/cache', '/var/cache/nginx', '/root/.cache', '/model-cache'])(
  '%s holds logs or caches',
  (target) => expect(find('app:1@sha256:0db1', target)).toEqual(['files']),
)

test.each([
  ['app', '/data'],
  ['app', '/data/log'],
  ['app', '/var/logbook'],
  ['app', '/tmp/kraft-combined-logs'],
  ['app', '/var/log/mysql'],
  ['app', '/var/log/pg_wal'],
  ['app', '/var/log/binlog'],
  ['app', '/var/log/zookeeper'],
  ['confluentinc/cp-kafka:7', '/var/log/broker'],
  ['cassandra:5', '/var/log/app'],
])('%s has data in %s', (image, target) => expect(find(image, target)).toEqual([]))

test('a volume that is also mounted elsewhere is data', () => {
  expect(find('app', '/cache', '/data')).toEqual([])
})
