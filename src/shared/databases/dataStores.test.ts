import { expect, test } from 'vitest'
import { isDatabaseImage, isDataStoreImage } from './databasePorts.ts'
import { databaseKindOf } from './databaseStorage.ts'

test.each([
  ['postgres', 'postgres'],
  ['registry.example:5000/library/postgres:17@sha256:0a1b', 'postgres'],
  ['paradedb/paradedb:latest-pg17', 'postgres'],
  ['citusdata/citus:13', 'postgres'],
  ['percona/percona-xtradb-cluster:8.0', 'mysql'],
  ['docker.elastic.co/elasticsearch/elasticsearch:9.0.0', null],
  ['mcr.microsoft.com/mssql/server@sha256:0a1b', null],
])('%s is a database of the kind %s', (image, kind) => {
  expect([isDatabaseImage({ image, labels: {} }), databaseKindOf(image, {})]).toEqual([true, kind])
})

test.each(['rabbitmq:4-management', 'confluentinc/cp-kafka:8', 'eclipse-mosquitto'])(
  '%s is a data store, but not a database',
  (image) => {
    const service = { image, labels: {} }
    expect([isDataStoreImage(service), isDatabaseImage(service)]).toEqual([true, false])
  },
)

test.each([
  'postgrest/postgrest',
  'mongo-express',
  'prom/mysqld-exporter',
  'provectuslabs/kafka-ui',
  'postgres:5000/app',
  'example/server',
])('%s is not a data store', (image) => {
  expect(isDataStoreImage({ image, labels: {} })).toBe(false)
})
