import { expect, it } from 'vitest'
import { findBuildArgs, findBuildSecrets, findStages, defaultStage, withArgs } from './parseDockerfile.ts'

it('identifies build secrets by ID, or by file name if they have none', () => {
  const text = `FROM node:24
RUN --mount=type=secret,id=npm,target=/root/.npmrc --mount=type=cache,id=store,target=/store npm ci
RUN --mount=target=/run/secrets/token,type=secret cat /run/secrets/token
RUN --mount=type=secret,id=npm true`
  expect(findBuildSecrets(text)).toEqual(['npm', 'token'])
})

it('adds an ARG for client-side variables but not for server-side ones', () => {
  const names = ['VITE_API', 'GREETING', 'PORT', 'DATABASE_URL_FILE']
  const server = 'FROM node:24-slim\nCOPY . .\nARG VITE_API="a b"\nRUN npm run build\n'
  expect(withArgs(server, 'nodejs', names)).toBe(server)
  const staticSite = 'FROM node:24-slim AS build\nCOPY . .\nRUN npm run build\nFROM nginx:1.28-alpine\n'
  const built = withArgs(staticSite, 'nodejs', names)
  expect(built).toContain('COPY . .\nARG VITE_API\nARG GREETING\nRUN npm run build')
  expect(withArgs(built, 'nodejs', names)).toBe(built)
  expect(withArgs(staticSite, 'dockerfile', names)).toBe(staticSite)
  expect(findBuildArgs('ARG A="x y" B\narg C=${A}\nRUN ARG D')).toEqual(['A', 'B', 'C'])
})

it.each([
  ['FROM a AS build\nFROM b', ['build', ''], ''],
  [
    'FROM a AS base\nfrom --platform=x base as production\nFROM base AS dev',
    ['base', 'production', 'dev'],
    'production',
  ],
  ['FROM a AS build\nFROM b AS test', ['build', 'test'], ''],
])('finds the stages of %j', (text, stages, expectedDefault) => {
  expect(findStages(text)).toEqual(stages)
  expect(defaultStage(stages)).toBe(expectedDefault)
})
