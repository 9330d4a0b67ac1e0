import { expect, test } from 'vitest'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { checkMajorVersion, limitUpdateStep } from './databaseVersionGuard.ts'

const [OLD, NEW] = ['@sha256:aa', '@sha256:bb']
const specOf = (image: string, labels: Record<string, string> = {}): RawSpec => ({
  Name: 'db',
  Labels: labels,
  TaskTemplate: { ContainerSpec: { Image: image } },
  Mode: {},
})
const check = (from: string, to: string, labels?: Record<string, string>) =>
  checkMajorVersion(specOf(from + OLD, labels), to + NEW)?.details?.['majorVersion'] ?? null

test.each([
  ['postgres:17', 'postgres:17'],
  ['postgres:17.6-alpine3.22', 'postgres:17.11-alpine3.23'],
  ['postgis/postgis:16-3.4', 'postgis/postgis:16-3.5'],
  ['pgvector/pgvector:0.8.0-pg17', 'pgvector/pgvector:0.9.0-pg17'],
  ['timescale/timescaledb:latest-pg17', 'timescale/timescaledb:latest-pg17'],
  ['supabase/postgres:15.8.1.060', 'supabase/postgres:15.14.1.002'],
  ['mariadb:11.4.2', 'mariadb:11.4.12'],
  ['redis:7.2', 'redis:7.4'],
  ['neo4j:5.25', 'neo4j:5.26'],
  ['cockroachdb/cockroach:latest-v25.4', 'cockroachdb/cockroach:latest-v25.4'],
  ['nginx:latest', 'nginx:latest'],
  ['prometheuscommunity/postgres-exporter:latest', 'prometheuscommunity/postgres-exporter:latest'],
])('%s may become %s unattended', (from, to) => {
  expect(check(from, to)).toBeNull()
})

test.each([
  ['postgres:17.6', 'postgres:18.1', '17', '18'],
  ['postgres:9.5', 'postgres:9.6', '9.5', '9.6'],
  ['postgis/postgis:16-3.5', 'postgis/postgis:17-3.5', '16', '17'],
  ['pgvector/pgvector:0.8.0-pg17', 'pgvector/pgvector:0.8.1-pg13', '17', '13'],
  ['timescale/timescaledb-ha:pg16-ts2.17', 'timescale/timescaledb-ha:pg17-ts2.17', '16', '17'],
  ['bitnami/postgresql:16.4.0-debian-12-r4', 'bitnami/postgresql:17.0.0-debian-12-r0', '16', '17'],
  ['mariadb:11.4.2', 'mariadb:11.8.8', '11.4', '11.8'],
  ['mysql:8.0', 'mysql:8.4', '8.0', '8.4'],
  ['mongo:8.0', 'mongo:8.2', '8.0', '8.2'],
  ['neo4j:4.3.6', 'neo4j:4.4.41', '4.3', '4.4'],
  ['influxdb:2.7', 'influxdb:3.0', '2', '3'],
  ['postgres:latest', 'postgres:latest', null, null],
  ['postgres:17', 'postgres:alpine', '17', null],
  ['mariadb:lts', 'mariadb:lts', null, null],
  ['mariadb:11', 'mariadb:11', null, null],
  ['mysql:8', 'mysql:8', null, null],
  ['ankane/pgvector:v0.5.0', 'ankane/pgvector:v0.5.1', null, null],
])('%s must not become %s unattended', (before, after, from, to) => {
  expect(check(before, after)).toEqual({ from, to })
})

test('a floating tag is allowed if its digest is unchanged; otherwise the error suggests a tag', () => {
  const spec = specOf(`mariadb:lts${OLD}`)
  expect(checkMajorVersion(spec, `mariadb:lts${OLD}`)).toBeNull()
  expect(checkMajorVersion(spec, `mariadb:lts${NEW}`)?.message).toContain('mariadb:11.8')
})

test('the backup label marks a custom image as a database', () => {
  expect(check('shop/db:1.4', 'shop/db:1.5', { 'swarmdeck.backup': 'postgres' })).toEqual({
    from: null,
    to: null,
  })
})

test('a minor update of a database outside an app stays within its major version', () => {
  const stepOf = (image: string) => limitUpdateStep(specOf(image), 'minor')
  for (const image of ['mysql:8.0.36', 'bitnami/mongodb:8.0.4', 'postgres:9.5.25', 'neo4j:4.3.6'])
    expect(stepOf(image)).toBe('patch')
  for (const image of ['postgres:17.6', 'neo4j:5.25.1', 'web:1.2.3']) expect(stepOf(image)).toBe('minor')
})

test('a client may change its major version', () => {
  const TaskTemplate = { ContainerSpec: { Image: 'postgres:16', Command: ['pg_dump'] } }
  expect(checkMajorVersion({ ...specOf(''), TaskTemplate }, 'postgres:17')).toBeNull()
})
