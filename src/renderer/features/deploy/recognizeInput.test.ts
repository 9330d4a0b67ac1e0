import { expect, it } from 'vitest'
import { recognizeInput } from './recognizeInput.ts'

it.each([
  [' \n', 'empty'],
  ['photo library', 'search'],
  [`nginx@sha256:${'a'.repeat(64)}`, 'image'],
  ['registry.gitlab.com:5000/acme/shop:1.2\n', 'image'],
  ['~/My Stacks/shop', 'path'],
  ['{"services":{"web":{"image":"nginx"}}}', 'compose'],
  ['# docker run nginx\ninclude:\n  - a.yml', 'compose'],
  ['sudo docker run -d \\\n  nginx', 'command'],
  ['docker service create nginx', 'command'],
  ['docker run -e "A=b nginx', 'invalid'],
  ['FROM node\nRUN npm ci', 'invalid'],
])('recognizes %j as %s', (text, kind) => {
  expect(recognizeInput(text).kind).toBe(kind)
})

it.each(['nginx', '$ docker pull nginx', 'https://hub.docker.com/_/nginx/tags'])(
  'finds the image in %s',
  (text) => {
    expect(recognizeInput(text)).toEqual({ kind: 'image', image: 'nginx' })
  },
)

it.each([
  ['git clone git@git.test:acme/shop.git', 'git@git.test:acme/shop.git', '', ''],
  ['github.com/acme/shop/?tab=readme#usage', 'https://github.com/acme/shop', '', ''],
  ['https://github.com/acme/tree/tree/v2/api', 'https://github.com/acme/tree', 'v2', 'api'],
  ['https://git.test/a/b/shop/-/blob/main/x/stack.yml', 'https://git.test/a/b/shop', 'main', 'x/stack.yml'],
  ['https://git.test/acme/shop/src/branch/live', 'https://git.test/acme/shop', 'live', ''],
  ['https://raw.githubusercontent.com/a/b/refs/heads/main/c.yml', 'https://github.com/a/b', 'main', 'c.yml'],
])('finds the repository in %s', (text, url, ref, path) => {
  expect(recognizeInput(text)).toEqual({ kind: 'git', location: { url, ref, path } })
})

it.each([
  ['  services:\n    web: {}\n', ''],
  ['name: "shop"\r\nservices:\r\n  web: {}', 'shop'],
])('keeps the Compose file %j unchanged', (compose, name) => {
  expect(recognizeInput(compose)).toMatchObject({ compose, name })
})
