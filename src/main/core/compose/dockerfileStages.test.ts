import { expect, test } from 'vitest'
import { isCopiedBy, readDockerfileStages } from './dockerfileStages.ts'

const DOCKERFILE = `ARG BASE=python:3
FROM --platform=linux/amd64 \${BASE} AS base
WORKDIR /usr/local/app
COPY requirements.txt ./
FROM node AS assets
COPY ["front end", "/src"]
FROM base AS dev
RUN <<EOF
COPY . /not-an-instruction
EOF
FROM base as Final
COPY --from=assets /src/dist static
COPY --chown=app \\
  # The code
  . .
`
const usedSources = (target?: string) =>
  readDockerfileStages(DOCKERFILE, target)?.copies.flatMap(({ sources, isUsed }) => (isUsed ? sources : []))

test('only the target and the stages that it uses count', () => {
  expect(usedSources('dev')).toEqual(['requirements.txt'])
  expect(usedSources()).toEqual(['requirements.txt', 'front end', '.'])
  expect(usedSources('final')).toEqual(usedSources())
  expect(readDockerfileStages(DOCKERFILE, 'missing')).toBeNull()
})

test('a destination is known only in the built image', () => {
  expect(readDockerfileStages(DOCKERFILE)?.copies.map(({ destination }) => destination)).toEqual([
    '/usr/local/app',
    null,
    '/usr/local/app/static',
    '/usr/local/app',
  ])
  expect(readDockerfileStages('FROM nginx\nCOPY . .')?.copies[0]?.destination).toBeNull()
})

test('the base image follows stages and arguments', () => {
  expect(readDockerfileStages(DOCKERFILE)?.baseImage).toBe('python:3')
  expect(readDockerfileStages(DOCKERFILE, 'dev', { BASE: 'postgres:17' })?.baseImage).toBe('postgres:17')
  expect(readDockerfileStages(DOCKERFILE, 'assets')?.baseImage).toBe('node')
})

test.each([
  ['.', 'src/app.py', true],
  ['./src/', 'src/app.py', true],
  ['src', 'src2/app.py', false],
  ['package*.json', 'package-lock.json', true],
  ['*.py', 'public/app.css', false],
  ['src/app.py', 'src', false],
  ['$FOLDER', 'src/app.py', false],
])('COPY %s includes %s: %s', (source, file, expected) => {
  expect(isCopiedBy(source, file)).toBe(expected)
})
