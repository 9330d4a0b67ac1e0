import { expect, test } from 'vitest'
import { toFamiliarImage, parseImage } from './imageReference.ts'

const digest = `sha256:${'a'.repeat(64)}`

test.each([
  ['nginx', 'nginx:latest'],
  ['docker.io/library/nginx', 'nginx:latest'],
  ['index.docker.io/library/nginx:1.27', 'nginx:1.27'],
  ['library/a/b:1', 'library/a/b:1'],
  ['docker.io/grafana/loki:2', 'grafana/loki:2'],
  ['registry.lab:5000/web', 'registry.lab:5000/web:latest'],
  ['localhost/web:1', 'localhost/web:1'],
  [`ubuntu@${digest}`, `ubuntu@${digest}`],
  ['a'.repeat(64), 'a'.repeat(64)],
  [`ubuntu:22.04@${digest}`, `ubuntu:22.04@${digest}`],
])('normalizes %s to %s', (given, familiar) => {
  expect(toFamiliarImage(given)).toBe(familiar)
})

test('parses a reference', () => {
  expect(parseImage('nginx')).toEqual({
    registry: 'docker.io',
    path: 'library/nginx',
    tag: null,
    digest: null,
  })
  expect(parseImage(`ghcr.io:443/a/b:c@${digest}`)).toEqual({
    registry: 'ghcr.io:443',
    path: 'a/b',
    tag: 'c',
    digest,
  })
})
