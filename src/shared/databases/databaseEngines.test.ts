import { expect, test } from 'vitest'
import { upgradeImages, majorOf, findUpgradeProblem } from './databaseEngines.ts'

test.each([
  ['postgres', 'postgres:17.6-alpine@sha256:0123', '17'],
  ['postgres', 'registry.lab:5000/postgres:15', '15'],
  ['postgres', 'pgvector/pgvector:0.8.1-pg17', '17'],
  ['postgres', 'postgis/postgis:16-3.5', '16'],
  ['postgres', 'registry.lab:5000/postgres', null],
  ['postgres', 'postgres:latest', null],
  ['postgres', 'postgres:19beta3', null],
  ['postgres', 'postgres@sha256:1234', null],
  ['mariadb', 'mariadb:10.11.18-jammy', '10.11'],
  ['mariadb', 'mariadb:11', null],
  ['redis', 'redis:7.4', '7'],
  ['mongodb', 'mongo:8.0.29', '8.0'],
] as const)('the major version of %s in %s is %s', (engine, image, major) => {
  expect(majorOf(engine, image)).toBe(major)
})

test('rejects downgrades, and MongoDB upgrades that skip a major version', () => {
  expect(findUpgradeProblem('postgres', 'postgres:15', 'postgres:18.6')).toBeNull()
  expect(findUpgradeProblem('mariadb', 'mariadb:10.6', 'mariadb:10.11')).toBeNull()
  expect(findUpgradeProblem('mariadb', 'mariadb:10.11', 'mariadb:10.6')).toMatch(/10\.6 is older than 10\.11/)
  expect(findUpgradeProblem('mongodb', 'mongo:4.4', 'mongo:5.0')).toBeNull()
  expect(findUpgradeProblem('mongodb', 'mongo:6.0', 'mongo:8.0')).toMatch(/Upgrade to 7\.0 first/)
  expect(findUpgradeProblem('mongodb', 'mongo:7.0', 'mongo:8.2')).toMatch(/Upgrade to 8\.0 first/)
})

test('offers upgrades with the same registry and variant', () => {
  expect(upgradeImages('postgres', 'mirror.example:5000/postgres:16.1-alpine@sha256:01')).toEqual([
    'mirror.example:5000/postgres:18-alpine',
    'mirror.example:5000/postgres:17-alpine',
  ])
  expect(upgradeImages('mongodb', 'mongo:6.0')).toEqual([expect.stringMatching(/^mongo:7\.0/)])
  expect(upgradeImages('postgres', 'postgis/postgis:16-3.5')).toEqual([])
})
